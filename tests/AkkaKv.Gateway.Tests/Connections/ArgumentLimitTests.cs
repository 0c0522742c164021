using AkkaKv.Core;
using AkkaKv.Core.Operations;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Tests that the settings limit the number of arguments, and that the errors name them.</summary>
public sealed class ArgumentLimitTests
{
    private static readonly string[] Keys = [.. Enumerable.Range(0, 40_000).Select(static i => $"k{i}")];

    [Theory]
    [InlineData(FeatureLevel.V3, 1_048_576)]
    [InlineData(FeatureLevel.V4, 2_097_152)]
    public void Command_memory_raises_the_number_of_arguments_from_level_4(int level, int limit)
    {
        using var fixture = new GatewayFixture(
            static settings => settings.WithCommandMemory(512 << 20) with { ValueBytesMax = 64 << 20 }, level: level);
        var (within, beyond) = (fixture.Connect(), fixture.Connect());

        Assert.Equal("0", within.Do(["EXISTS", .. Enumerable.Repeat("k", limit - 1)]));
        beyond.Send($"*{limit + 1}\r\n");
        beyond.Expect($"-ERR Protocol error: invalid multibulk length: more than the {limit} arguments that max-command-memory allows\r\n");
    }

    [Fact]
    public void Client_blocks_on_many_keys_and_then_releases_their_memory()
    {
        using var fixture = new GatewayFixture();
        var (blocked, other, memory) = (fixture.Connect(), fixture.Connect(), fixture.Context.ClientMemory);
        var keys = string.Concat(Keys.Select(static key => $"${key.Length}\r\n{key}\r\n"));
        blocked.Send($"*{Keys.Length + 2}\r\n$5\r\nBLPOP\r\n{keys}$1\r\n0\r\n");
        Assert.True(SpinWait.SpinUntil(() => GatewayFixture.BlockedClientCount(other) == 1, RawClient.Timeout));
        Assert.True(SpinWait.SpinUntil(() => memory.KeptBytes >= Keys.Length * Limits.MemoryPerToken, RawClient.Timeout));

        Assert.Equal("1", other.Do("RPUSH", Keys[^1], "v"));
        Assert.Equal($"[{Keys[^1]}, v]", blocked.Read().ToString());
        Assert.Equal("PONG", blocked.Do("PING"));
        Assert.True(SpinWait.SpinUntil(() => memory.Bytes < 32 * 1024, RawClient.Timeout));
    }

    [Theory]
    [InlineData(FeatureLevel.V3, 5000, 256, "32768 arguments")]
    [InlineData(FeatureLevel.V4, 50, 256, "max-command-time")]
    [InlineData(FeatureLevel.V4, 5000, 4, "max-command-memory")]
    public void Blocking_on_too_many_keys_names_the_limit(int level, int milliseconds, int bufferMiB, string limit)
    {
        var limits = new LargeCommandLimits(LargeCommandLimits.WorkOf(TimeSpan.FromMilliseconds(milliseconds)), 1 << 30);
        using var fixture = new GatewayFixture(
            settings => settings with { LargeReadLimits = limits, ClientBytesMax = bufferMiB << 20 }, level: level);
        var client = fixture.Connect();

        Assert.Contains(limit, client.Do(["BLPOP", .. Keys, "0"]), StringComparison.Ordinal);
        Assert.Contains(limit, client.Do(["XREAD", "BLOCK", "0", "STREAMS", .. Keys, .. Keys.Select(_ => "0")]), StringComparison.Ordinal);
    }
}
