using AkkaKv.Core;

namespace AkkaKv.Server.Tests.Processes;

public sealed class FullStoreScriptTests : ProcessTestBase
{
    /// <summary>A full store logs a script without the setting <c>max-value-size</c>.</summary>
    [HeavyFact]
    public async Task Script_moves_a_value_above_the_limit_of_the_first_levels()
    {
        var server = await StartServerAsync("max-value-size = 512MiB, log-segment-size = 16MiB");
        using var client = server.Connect();
        client.Require("SETRANGE", "source", $"{Limits.ValueBytesMax}", "x");

        // The value alone exceeds this limit, and the store stays within the margin of scripts.
        client.Require("CONFIG", "SET", "maxmemory", $"{Limits.ValueBytesMax}");
        await Wait.UntilAsync(() => server.Ask("INFO akkakv")!.Contains("write_refusal:memory_full", StringComparison.Ordinal));

        client.Require("EVAL", "return redis.call('SET', KEYS[2], redis.call('GETDEL', KEYS[1]))", "2", "source", "target");

        Assert.Equal(("0", $"{Limits.ValueBytesMax + 1}"), (client.Do("EXISTS", "source"), client.Do("STRLEN", "target")));
    }
}
