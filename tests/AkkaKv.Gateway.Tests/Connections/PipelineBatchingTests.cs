using AkkaKv.Core;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Pipelined writes that have already arrived share a log entry, whatever the size of their values.</summary>
public class PipelineBatchingTests : TransportTestBase
{
    [Theory]
    [InlineData(100, 400)]
    [InlineData(3000, 16)]
    [InlineData(4067, 12)] // Each request has exactly 4 KiB.
    [InlineData(16_000, 3)]
    public void Writes_that_wait_in_the_socket_are_one_submission(int valueBytes, int count)
    {
        using var fixture = Open();
        var client = fixture.Connect();
        client.Run("PING => PONG");

        // The first write is held, so the whole pipeline arrives before the session reads again.
        fixture.Replica.Gate.Reset();
        client.Send("SET first 1\r\n");
        client.Send(Pipeline(valueBytes, count));
        fixture.Replica.Gate.Set();
        client.Expect(string.Concat(Enumerable.Repeat("+OK\r\n", count + 1)));
        Assert.InRange(fixture.Replica.Submissions.Count, 1, 2);
    }

    [Fact]
    public void A_long_pipeline_of_small_values_is_not_throttled_as_a_long_request()
    {
        using var fixture = Open();
        var client = fixture.Connect();
        client.Send(Pipeline(3000, 1000));
        client.Expect(string.Concat(Enumerable.Repeat("+OK\r\n", 1000)));
        Assert.InRange(fixture.Replica.Submissions.Count, 1, 100);
        Assert.All(fixture.Replica.Entries, static entry => Assert.InRange(entry.Payload.Length, 1, Limits.ShortRequestBytesMax));
    }

    [Fact]
    public void A_write_is_answered_while_the_next_request_is_incomplete()
    {
        using var fixture = Open();
        var client = fixture.Connect();
        client.Send("SET a 1\r\nSET b");
        client.Expect("+OK\r\n");
        client.Send(" 2\r\nSET c");
        client.EndSending();
        Assert.Equal("+OK\r\n", client.ReadToEnd());
    }

    private static string Pipeline(int valueBytes, int count) => string.Concat(
        Enumerable.Repeat($"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${valueBytes}\r\n{new string('v', valueBytes)}\r\n", count));
}
