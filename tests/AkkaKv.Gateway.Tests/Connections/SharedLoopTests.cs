using System.Globalization;
using System.Text;
using AkkaKv.Gateway.Connections;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Tests that no connection can monopolize an event loop. All connections here share one thread.</summary>
public sealed class SharedLoopTests
{
    private static readonly int KeysScanned = LongRun.Count(25, 100);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Sessions_that_get_replies_simultaneously_all_continue(bool usesTls)
    {
        using var fixture = OnOneThread(usesTls);
        var clients = Enumerable.Range(0, usesTls ? LongRun.Count(80, 300) : 300).Select(_ => fixture.Connect()).ToArray();
        for (var round = 0; round < 5; round++)
        {
            fixture.Replica.Gate.Reset();
            foreach (var client in clients)
                client.Send("INCR n\r\nGET n\r\n");
            fixture.Replica.Gate.Set();
            foreach (var client in clients)
                Assert.True(client.Read().Integer <= int.Parse(client.Read().ToString(), CultureInfo.InvariantCulture));
        }

        Assert.Equal($"{5 * clients.Length}", clients[0].Do("GET", "n"));
    }

    /// <summary>The thread is blocked while the clients send, so it finds all their requests in one iteration.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Clients_served_in_one_batch_each_get_their_own_replies(bool usesTls)
    {
        var value = new string('v', 20_000);
        (string Request, Action<RawClient> Then)[] kinds =
        [
            ("GET short\r\n", client => client.Expect("$1\r\nv\r\n")),
            ("HGET h f\r\nHGET h\r\nZRANK h f\r\n", client => Assert.Equal(["v", "-ERR", "-WRONGTYPE"], FirstWords(client, 3))),
            ("GET long\r\n", client => Assert.Equal(value, client.Read().ToString())),
            ("GET short\r\nSET other v\r\nGET other\r\n", client => client.Expect("$1\r\nv\r\n+OK\r\n$1\r\nv\r\n")),
            ("GET short\r\nGET sh", client => Assert.Equal(["v", "v"], [.. FirstWords(client, 1), Finish(client, "ort\r\n")])),
            ("GET short\r\nQUIT\r\n", client => Assert.Equal("$1\r\nv\r\n+OK\r\n", client.ReadToEnd())),
            ("GET short\r\n*1\r\n!", client => Assert.StartsWith("$1\r\nv\r\n-ERR Protocol", client.ReadToEnd(), StringComparison.Ordinal)),
            ("GET short\r\nBLPOP none 0\r\n", client => client.Expect("$1\r\nv\r\n")),
            ("GET short\r\n", _ => { }), // This client has disconnected by then.
        ];
        using var fixture = OnOneThread(usesTls);
        var first = fixture.Connect();
        first.Do("MSET", "short", "v", "long", value);
        first.Do("HSET", "h", "f", "v");
        var clients = Enumerable.Range(0, (2 * ConnectionBatch.ConnectionsMax) + 8).Select(_ => fixture.Connect()).ToArray();
        Assert.All(clients, client => Assert.Equal("PONG", client.Do("PING")));

        fixture.Replica.StoreGate.Reset();
        first.Send("MGET short short\r\n");
        Assert.True(fixture.Replica.AtStoreGate.Wait(RawClient.Timeout));
        for (var i = 0; i < clients.Length; i++)
        {
            clients[i].Send(kinds[i % kinds.Length].Request);
            if (i % kinds.Length == kinds.Length - 1)
                clients[i].Dispose();
        }

        fixture.Replica.StoreGate.Set();
        for (var i = 0; i < clients.Length; i++)
            kinds[i % kinds.Length].Then(clients[i]);

        static string[] FirstWords(RawClient client, int replies) =>
            [.. Enumerable.Range(0, replies).Select(_ => client.Read().ToString().Split(' ')[0])];

        static string Finish(RawClient client, string rest)
        {
            client.Send(rest);
            return client.Read().ToString();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Client_that_does_not_read_does_not_block_others(bool usesTls)
    {
        using var fixture = OnOneThread(usesTls);
        var other = fixture.Connect();
        Assert.Equal("OK", other.Do("SET", "a", new string('v', 1_000_000)));
        var stalled = fixture.Connect();
        stalled.Send(string.Concat(Enumerable.Repeat("GET a\r\n", 50)));
        for (var i = 0; i < 1000; i++)
            Assert.Equal("1000000", other.Do("STRLEN", "a"));

        for (var i = 0; i < 50; i++)
            Assert.Equal(1_000_000, stalled.Read().Bytes.Length);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_that_sends_continuously_does_not_starve_others(bool usesTls)
    {
        using var fixture = OnOneThread(usesTls);
        var greedy = fixture.Connect();
        var requests = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("GET none\r\n", 10_000)));
        using var stop = new CancellationTokenSource();
        var sending = Task.Factory.StartNew(() => Flood(greedy, requests, stop.Token), TaskCreationOptions.LongRunning);
        var receiving = Task.Factory.StartNew(() => Drain(greedy), TaskCreationOptions.LongRunning);

        var other = fixture.Connect();
        for (var i = 0; i < 300; i++)
            Assert.Equal("PONG", other.Do("PING"));

        await stop.CancelAsync();
        await sending.WaitAsync(RawClient.Timeout);
        greedy.EndSending();
        Assert.Equal(await sending * "$-1\r\n".Length / "GET none\r\n".Length, await receiving.WaitAsync(RawClient.Timeout));
    }

    /// <summary>The read is blocked midway, on whichever thread runs it.</summary>
    [Fact]
    public void Multi_key_read_does_not_block_others()
    {
        using var fixture = OnOneThread();
        var other = fixture.Connect();
        Assert.Equal("OK", other.Do("SET", "k", "v"));
        var slow = fixture.Connect();
        Assert.Equal("PONG", slow.Do("PING")); // Also consumes the remaining TLS handshake messages.
        fixture.Replica.StoreGate.Reset();
        slow.Send("MGET" + string.Concat(Enumerable.Repeat(" k", 100)) + "\r\nPING\r\n");
        for (var i = 0; i < 100; i++)
            Assert.Equal("v", other.Do("GET", "k"));
        Assert.Equal(0, slow.Socket.Available);

        fixture.Replica.StoreGate.Set();
        Assert.Equal(100, slow.Read().Items.Count);
        Assert.Equal("PONG", slow.Read().ToString());
    }

    /// <summary>Without a lease every read goes to the replica actor, whose thread must not run the scan either.</summary>
    [Theory]
    [InlineData("KEYS *", true)]
    [InlineData("SCAN 0 COUNT 10000 MATCH *", true)]
    [InlineData("SCAN 0 COUNT 10000 MATCH *", false)]
    public void Key_scan_does_not_block_others(string command, bool hasLease)
    {
        using var fixture = OnOneThread();
        var other = fixture.Connect();
        var name = new string('a', 4000);
        for (var i = 0; i < KeysScanned; i++)
            Assert.Equal("OK", other.Do("SET", name + i, "v"));

        // The pattern must be tried at every offset of every key.
        var scanner = fixture.Connect();
        fixture.Replica.HasLease = hasLease;
        var reply = DoWhileServing(
            scanner, $"{command}{new string('a', 800)}x\r\n", () => Assert.Equal($"{KeysScanned}", other.Do("DBSIZE")));
        Assert.Equal(command.StartsWith("KEYS", StringComparison.Ordinal) ? "[]" : "[0, []]", reply.ToString());
    }

    /// <summary>Neither the event loop nor the replica's thread writes the reply.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Large_hash_read_does_not_block_others(bool hasLease)
    {
        const int Fields = 200_000;

        using var fixture = OnOneThread();
        var other = fixture.Connect();
        for (var i = 0; i < Fields; i += 10_000)
            other.Do(["HSET", "h", .. Enumerable.Range(i, 10_000).SelectMany(field => new[] { $"{field}", "v" })]);
        var slow = fixture.Connect();
        fixture.Replica.HasLease = hasLease;
        var reply = DoWhileServing(slow, "HGETALL h\r\n", () => Assert.Equal($"{Fields}", other.Do("HLEN", "h")));
        Assert.Equal(2 * Fields, reply.Items.Count);
    }

    /// <summary>Small collections are normally read on the event loop, but a pattern can make such a read expensive.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Expensive_read_of_a_small_set_does_not_block_others(bool hasLease)
    {
        using var fixture = OnOneThread();
        var other = fixture.Connect();
        var name = new string('a', 1000);
        for (var i = 0; i < 30; i++)
            Assert.Equal("1", other.Do("SADD", "s", name + i));
        var slow = fixture.Connect();
        fixture.Replica.HasLease = hasLease;
        var reply = DoWhileServing(slow, $"SSCAN s 0 MATCH *{name}x\r\n", () => Assert.Equal("30", other.Do("SCARD", "s")));
        Assert.Equal("[0, []]", reply.ToString());
    }

    [Fact]
    public void Client_killed_during_a_long_read_is_removed()
    {
        using var fixture = OnOneThread();
        var slow = fixture.Connect();
        Assert.Equal("1", slow.Do("CLIENT", "ID"));
        fixture.Replica.StoreGate.Reset();
        slow.Send("SCAN 0\r\n");
        var killer = fixture.Connect();
        Assert.Equal("1", killer.Do("CLIENT", "KILL", "ID", "1"));
        Assert.Equal("", slow.ReadToEnd());

        fixture.Replica.StoreGate.Set();
        WaitUntilAlone(killer);
    }

    /// <summary>
    /// Repeats a slow request until other requests are served many times before its reply arrives. A busy machine may need several
    /// attempts. If the slow request blocked the others, no attempt would succeed.
    /// </summary>
    private static RespValue DoWhileServing(RawClient slow, string request, Action serveAnother)
    {
        const int Tries = 100;
        const int Enough = 10;

        for (var tries = 1; ; tries++)
        {
            slow.Send(request);
            var served = 0;
            for (; served < Enough && slow.Socket.Available == 0; served++)
                serveAnother();
            var reply = slow.Read();
            if (served == Enough)
                return reply;
            Assert.InRange(tries, 1, Tries);
        }
    }

    private static GatewayFixture OnOneThread(bool usesTls = false) => new(settings => settings with { Threads = 1 }, usesTls: usesTls);

    private static void WaitUntilAlone(RawClient client) =>
        Assert.True(SpinWait.SpinUntil(() => client.Do("CLIENT", "LIST").Count(character => character == '\n') == 1, RawClient.Timeout));

    /// <returns>The number of bytes sent, which is a multiple of the length of the requests.</returns>
    private static long Flood(RawClient client, byte[] requests, CancellationToken stop)
    {
        var sent = 0L;
        while (!stop.IsCancellationRequested)
        {
            client.Send(requests);
            sent += requests.Length;
        }

        return sent;
    }

    /// <returns>The number of bytes received until the connection closed.</returns>
    private static long Drain(RawClient client)
    {
        var received = 0L;
        var chunk = new byte[256 * 1024];
        while (client.Receive(chunk) is > 0 and var count)
            received += count;
        return received;
    }
}
