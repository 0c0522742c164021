using System.Globalization;
using AkkaKv.Core;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Tests that any value that can be stored can be read back, up to the largest configurable size.</summary>
public class MaxValueSizeTests : TransportTestBase
{
    [Fact]
    public void The_longest_value_fits_into_a_reply()
    {
        using var fixture = Open(settings => settings with { ValueBytesMax = Limits.ValueBytesMax });
        var client = fixture.Connect();
        var header = string.Create(CultureInfo.InvariantCulture, $"${Limits.ValueBytesMax}\r\n");
        client.Send($"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n{header}");
        client.Send(new string('v', Limits.ValueBytesMax) + "\r\n");
        client.Expect("+OK\r\n");

        client.Send("MGET k\r\n");
        client.Expect("*1\r\n" + header);
    }

    /// <summary>A 5 KB pipeline returns 300 MB. The replica executes it in several submissions, and the replies stay in order.</summary>
    [Fact]
    public void Small_pipeline_with_large_replies_is_executed_in_several_submissions()
    {
        var times = UsesTls ? LongRun.Count(48, 300) : 300;
        using var fixture = Open();
        var client = fixture.Connect();
        var value = new string('v', 1024 * 1024);
        Assert.Equal("OK", client.Do("SET", "k", value));
        Assert.Equal("0", client.Do("APPEND", "n", ""));

        client.Send(string.Concat(Enumerable.Repeat("GETEX k PERSIST\r\nINCR count\r\n", times)));
        for (var i = 1; i <= times; i++)
        {
            Assert.Equal(value.Length, client.Read().ToString().Length);
            Assert.Equal(i.ToString(CultureInfo.InvariantCulture), client.Read().ToString());
        }

        lock (fixture.Replica.Submissions)
            Assert.InRange(fixture.Replica.Submissions.Count, times / 16, times);
    }
}
