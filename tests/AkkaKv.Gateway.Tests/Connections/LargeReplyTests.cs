using System.Net.Sockets;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Tests that large requests and replies use bounded memory, and that expensive reads are queued.</summary>
public class LargeReplyTests : TransportTestBase
{
    private static readonly int ConcurrencyMax = Math.Max(1, Environment.ProcessorCount / 2);

    [Fact]
    public void Key_scans_are_queued_and_do_not_block_other_commands()
    {
        using var fixture = Open(settings => settings with { Threads = 1 });
        var other = fixture.Connect();
        Assert.Equal("OK", other.Do("SET", "k", "0"));
        fixture.Replica.HoldReads();
        var scanners = Enumerable.Range(0, ConcurrencyMax + 10).Select(_ => fixture.Connect()).ToArray();

        // A connection is established before the server has accepted it, so only a reply shows that the event loop serves it.
        foreach (var scanner in scanners)
            Assert.Equal("PONG", scanner.Do("PING"));
        foreach (var scanner in scanners)
            scanner.Send("KEYS *\r\nPING\r\n");
        Assert.True(SpinWait.SpinUntil(() => fixture.Replica.ReadsHeld >= ConcurrencyMax, RawClient.Timeout));

        // Each of these writes reaches the replica after every read that the scanning clients have submitted so far.
        for (var i = 1; i <= 10; i++)
            Assert.Equal($"{i}", other.Do("INCR", "k"));
        Assert.Equal(ConcurrencyMax, fixture.Replica.ReadsHeld);

        // Disconnect some clients, at various positions in the queue.
        var remaining = scanners.Where((_, i) => i % 3 == 1).ToArray();
        foreach (var scanner in scanners.Except(remaining))
            scanner.Dispose();
        fixture.Replica.ReleaseReads();
        foreach (var scanner in remaining)
        {
            Assert.Equal("[k]", scanner.Read().ToString());
            Assert.Equal("PONG", scanner.Read().ToString());
        }

        Assert.Equal("[k]", other.Do("KEYS", "*"));
    }

    [Fact]
    public void Incomplete_requests_use_bounded_total_memory_and_other_clients_are_served()
    {
        const int Megabytes = 64;
        using var fixture = Open(settings => settings with
        {
            ClientBytesMax = Megabytes * 1024 * 1024,
            StallTime = TimeSpan.FromMilliseconds(50),
        });
        var half = new string('v', 4_000_000);
        for (var i = 0; i < 40; i++)
        {
            try
            {
                fixture.Connect().Send($"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$8000000\r\n{half}");
            }
            catch (SocketException)
            {
                // The server has already closed the connection.
            }
        }

        var other = fixture.Connect();
        Assert.True(SpinWait.SpinUntil(() => other.Do("CLIENT", "LIST").Split("id=").Length - 2 <= Megabytes / 4, RawClient.Timeout));
        Assert.Equal("OK", other.Do("SET", "k", "v"));
    }

    [Theory]
    [InlineData("CLIENT", "SETNAME")]
    [InlineData("CLIENT", "SETINFO", "LIB-NAME")]
    [InlineData("CLIENT", "SETINFO", "LIB-VER")]
    [InlineData("HELLO", "3", "SETNAME")]
    public void Oversized_client_names_are_rejected(params string[] command)
    {
        using var fixture = Open();
        var client = fixture.Connect();
        Assert.StartsWith(
            "-ERR client names and attributes cannot be longer", client.Do([.. command, new string('x', 1_000_000)]),
            StringComparison.Ordinal);
        Assert.DoesNotContain("-ERR", client.Do([.. command, "x"]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("CLIENT")]
    [InlineData("CONFIG")]
    [InlineData("OBJECT")]
    [InlineData("SENTINEL")]
    [InlineData("EXPIRE", "k", "1")]
    public void Errors_truncate_large_arguments(params string[] command)
    {
        using var fixture = Open();
        Assert.InRange(fixture.Connect().Do([.. command, new string('x', 1_000_000)]).Length, 10, 2_000);
    }

    [Fact]
    public void Large_transaction_results_arrive_complete_and_in_order()
    {
        using var fixture = Open();
        var client = fixture.Connect();
        var value = string.Concat(Enumerable.Range(0, 300_000).Select(i => $"{i:0000000}"));
        client.Send("MULTI\r\nSELECT 1\r\n");
        client.Expect("+OK\r\n+QUEUED\r\n");
        Assert.Equal("QUEUED", client.Do("SET", "k", value));
        client.Send("GET k\r\nCLIENT ID\r\nGETSET k x\r\nEXEC\r\nGET k\r\n");
        client.Expect("+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n");
        client.Expect($"*5\r\n+OK\r\n+OK\r\n${value.Length}\r\n{value}\r\n:1\r\n${value.Length}\r\n{value}\r\n$1\r\nx\r\n");
    }
}
