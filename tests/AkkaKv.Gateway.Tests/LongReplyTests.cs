using System.Net.Sockets;

namespace AkkaKv.Gateway.Tests;

/// <summary>Who asks for very much takes no memory for it as long as he does not read, and stands in line with his like.</summary>
public sealed class LongReplyTests
{
    private static readonly int TurnsMax = Math.Max(1, Environment.ProcessorCount / 2);

    [Fact]
    public void Walks_wait_for_their_turn_before_they_begin_and_nobody_waits_for_them()
    {
        using var fixture = new GatewayFixture(settings => settings with { Threads = 1 });
        var other = fixture.Connect();
        Assert.Equal("OK", other.Do("SET", "k", "0"));
        fixture.Replica.HoldReads();
        var walkers = Enumerable.Range(0, TurnsMax + 10).Select(_ => fixture.Connect()).ToArray();
        foreach (var walker in walkers)
            walker.Send("KEYS *\r\nPING\r\n");

        // Each of these comes to the replica behind all that the walkers have sent there so far.
        for (var i = 1; i <= 10; i++)
            Assert.Equal($"{i}", other.Do("INCR", "k"));
        Assert.Equal(TurnsMax, fixture.Replica.ReadsHeld);

        // Some are tired of waiting, wherever they stand.
        var patient = walkers.Where((_, i) => i % 3 == 1).ToArray();
        foreach (var walker in walkers.Except(patient))
            walker.Dispose();
        fixture.Replica.AnswerReads();
        foreach (var walker in patient)
        {
            Assert.Equal("[k]", walker.Read().ToString());
            Assert.Equal("PONG", walker.Read().ToString());
        }

        Assert.Equal("[k]", other.Do("KEYS", "*"));
    }

    [Fact]
    public void Many_who_never_finish_a_request_cost_bounded_memory_together_and_others_are_served()
    {
        const int Megabytes = 64;
        using var fixture = new GatewayFixture(settings => settings with { OutputBytesMax = Megabytes * 1024 * 1024 });
        var half = new string('v', 4_000_000);
        for (var i = 0; i < 40; i++)
        {
            try
            {
                fixture.Connect().Send($"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$8000000\r\n{half}");
            }
            catch (SocketException)
            {
                // It was hung up on already.
            }
        }

        var other = fixture.Connect();
        Assert.True(SpinWait.SpinUntil(() => other.Do("CLIENT", "LIST").Split("id=").Length - 2 <= Megabytes / 4, RawClient.Patience));
        Assert.Equal("OK", other.Do("SET", "k", "v"));
    }

    [Theory]
    [InlineData("CLIENT", "SETNAME")]
    [InlineData("CLIENT", "SETINFO", "LIB-NAME")]
    [InlineData("CLIENT", "SETINFO", "LIB-VER")]
    [InlineData("HELLO", "3", "SETNAME")]
    public void The_name_of_a_client_is_no_place_for_megabytes(params string[] command)
    {
        using var fixture = new GatewayFixture();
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
    public void An_error_repeats_no_megabytes(params string[] command)
    {
        using var fixture = new GatewayFixture();
        Assert.InRange(fixture.Connect().Do([.. command, new string('x', 1_000_000)]).Length, 10, 2_000);
    }

    [Fact]
    public void The_long_results_of_a_transaction_come_whole_and_in_order()
    {
        using var fixture = new GatewayFixture();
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
