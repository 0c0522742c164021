using System.Globalization;
using System.Net.Sockets;
using AkkaKv.Core;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Tests that the kernel's buffers for clients are bounded and counted, against the kernel's own table of sockets.</summary>
public class SocketMemoryTests : TransportTestBase
{
    private const int MiB = 1024 * 1024;

    /// <summary>A reply that fits into the kernel, but not into the receive buffer of a client that does not read.</summary>
    private const int UnsentReplyBytes = 250_000;

    [SkippableFact]
    public void Messages_for_subscribers_that_do_not_read_wait_in_the_heap_and_all_arrive()
    {
        using var fixture = OpenSmall(clientBytes: 24 * MiB);
        var (publisher, sockets) = (fixture.Connect(), fixture.Context.ClientMemory.Sockets);
        var subscribers = Connect(fixture, 48, "SUBSCRIBE c");
        var message = new string('m', 20_000);

        for (var i = 0; i < 30; i++)
            Assert.Equal("48", publisher.Do("PUBLISH", "c", message));
        Await(fixture, () => fixture.Context.Clients.All.Count(static client => client.Connection.Status.UnsentBytes > 0) == 48);

        var queued = QueuedBytes(fixture).Output;
        Assert.InRange(queued, MiB, sockets.Allowance * 3 / 4);
        Await(fixture, () => publisher.Info("memory", "mem_clients_sockets") >= QueuedBytes(fixture).Output);
        Assert.All(subscribers, subscriber => Assert.All(Enumerable.Range(0, 30), _ => Assert.Equal(3, subscriber.Read().Items.Count)));
        Await(fixture, () => sockets.BufferBytes == 0);
    }

    [SkippableFact]
    public void Long_reply_passes_while_others_fill_the_allowance()
    {
        using var fixture = OpenSmall(clientBytes: 24 * MiB);
        var reader = fixture.Connect();
        reader.Run("SETRANGE long 1999999 x => 2000000", $"SETRANGE a {UnsentReplyBytes - 1} x => {UnsentReplyBytes}");

        // The clients' kernels soon acknowledge about half of each reply, so a single burst would cause only a passing shortage.
        for (var round = 0; !fixture.Context.ClientMemory.Sockets.IsShort; round++)
        {
            Assert.InRange(round, 0, 20);
            Connect(fixture, 12, "PING").ForEach(static stalled => stalled.Send("GET a\r\n"));
            Thread.Sleep(200);
            fixture.Sweep();
        }

        Assert.Equal(2_000_000, reader.Request("GET", "long").Bytes.Length);
    }

    [SkippableFact]
    public void Unread_input_beyond_the_allowance_evicts_its_senders()
    {
        const int ClientBytes = 2 * MiB;
        using var fixture = OpenSmall(ClientBytes);
        var (admin, memory) = (fixture.Connect(), fixture.Context.ClientMemory);
        var senders = Connect(fixture, UsesTls ? 130 : 160, "PING");
        admin.Run("CLIENT NO-EVICT ON => OK", "CLIENT PAUSE 60000 WRITE => OK");
        senders.ForEach(static sender => sender.Send("SET a b\r\n"));
        Await(fixture, () => fixture.Context.Clients.All.Count(static client => client.IsHeldByPause) == senders.Count);

        // The server reads none of this, so it need not be valid TLS.
        var input = new byte[256 * 1024];
        foreach (var sender in senders)
        {
            sender.Socket.Blocking = false;
            sender.Socket.Send(input, SocketFlags.None, out _);
        }

        Await(fixture, () => admin.Info("stats", "evicted_clients") > 0 && memory.Bytes <= ClientBytes);
        Await(fixture, () => QueuedBytes(fixture).Input <= memory.Sockets.Allowance + ClientBytes);
        Assert.InRange(admin.Info("stats", "evicted_clients"), 1, senders.Count - 20);
    }

    [SkippableTheory]
    [InlineData("QUIT\r\n")]
    [InlineData("BLPOP list 0\r\n")]
    [InlineData("")]
    public void Closing_client_stays_counted_until_it_has_read_its_replies(string next)
    {
        using var fixture = OpenSmall(clientBytes: 24 * MiB);
        var (admin, client) = SendUnreadReply(fixture, next);
        var quits = next.StartsWith("QUIT", StringComparison.Ordinal);
        if (!quits)
            client.EndSending();

        Thread.Sleep(5 * fixture.Context.Settings.LingerTimeout);
        fixture.Sweep();
        var line = admin.Request("CLIENT", "LIST").Text.Split('\n').Single(line => line.Contains($"addr={client.Socket.LocalEndPoint} "));
        Assert.InRange(long.Parse(line.Split("tot-mem=")[1].Split(' ')[0], CultureInfo.InvariantCulture), 50_000, MiB);

        admin.Run("RPUSH list x => 1");
        Assert.Equal(UnsentReplyBytes, client.Read().Bytes.Length);
        Assert.Equal(quits ? "+OK\r\n" : "", client.ReadToEnd());
        Await(fixture, () => fixture.Context.Clients.Count == 1 && fixture.Context.ClientMemory.Sockets.BufferBytes == 0);
        admin.Run("LLEN list => 1");
    }

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    public void Closing_client_leaves_nothing_in_the_kernel_if_it_is_killed_or_disconnects(bool isKilled)
    {
        using var fixture = OpenSmall(clientBytes: 24 * MiB);
        var (admin, client) = SendUnreadReply(fixture, "QUIT\r\n");

        if (isKilled)
            admin.Run($"CLIENT KILL ADDR {client.Socket.LocalEndPoint} => 1");
        else
            client.Dispose();

        Await(fixture, () => fixture.Context.Clients.Count == 1 && QueuedBytes(fixture).Output == 0);
    }

    private static (RawClient Admin, RawClient Client) SendUnreadReply(GatewayFixture fixture, string next)
    {
        var (admin, client) = (fixture.Connect(), fixture.Connect());
        admin.Run($"SETRANGE a {UnsentReplyBytes - 1} x => {UnsentReplyBytes}");
        client.Send("GET a\r\n" + next);
        Await(fixture, () => fixture.Context.Clients.All.Any(static client => client.Connection.Status.BytesSent > UnsentReplyBytes));
        return (admin, client);
    }

    private static List<RawClient> Connect(GatewayFixture fixture, int count, string command) =>
    [
        .. Enumerable.Range(0, count).Select(_ =>
        {
            var client = fixture.Connect();
            client.Ask(command);
            return client;
        }),
    ];

    private static void Await(GatewayFixture fixture, Func<bool> condition) => Assert.True(SpinWait.SpinUntil(
        () =>
        {
            Thread.Sleep(5);
            fixture.Sweep();
            return condition();
        },
        RawClient.Timeout));

    /// <summary>Adds up the queues of all sockets on the gateway's port, including those that it has closed.</summary>
    private static (long Output, long Input) QueuedBytes(GatewayFixture fixture)
    {
        var queues = File.ReadLines("/proc/net/tcp")
            .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(row => row[1].EndsWith($":{fixture.Endpoint.Port:X4}", StringComparison.Ordinal))
            .Select(static row => Array.ConvertAll(row[4].Split(':'), static bytes => Convert.ToInt64(bytes, 16)))
            .ToList();
        return (queues.Sum(static queue => queue[0]), queues.Sum(static queue => queue[1]));
    }

    /// <summary>Opens a gateway whose sockets have an allowance of 10 MiB.</summary>
    private GatewayFixture OpenSmall(int clientBytes)
    {
        Prerequisite.RequireLinux("the sizes of socket buffers");
        return Open(settings => settings with
        {
            Heap = new HeapTable(128 * MiB, 32 * MiB),
            ClientBytesMax = clientBytes,
            LingerTimeout = TimeSpan.FromMilliseconds(20),
        });
    }
}
