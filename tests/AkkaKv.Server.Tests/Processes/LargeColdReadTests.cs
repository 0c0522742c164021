namespace AkkaKv.Server.Tests.Processes;

/// <summary>Reads whose cold values together exceed the server's memory for clients (rule R38).</summary>
public sealed class LargeColdReadTests : ProcessTestBase
{
    [Fact]
    public async Task Only_a_read_that_needs_all_values_at_once_is_refused()
    {
        var cluster = NewCluster(1, "tiering = on, max-memory = 2MiB");
        cluster[1].Environment["DOTNET_GCHeapHardLimit"] = $"{64 << 20:X}";
        await cluster.StartAllAsync();
        using var client = cluster[1].Connect();
        await Wait.UntilAsync(() => client.Info("memory", "tiering_active") == 1);
        string[] keys = [.. Enumerable.Range(0, 60).Select(static key => $"{key}")];
        foreach (var key in keys) client.Require("JSON.SET", key, "$", $"[{key},\"{new string('v', 300_000)}\"]");
        var expected = keys.Select(static key => $"[{key}]").ToList();
        string[][] reads = [.. keys.Select(static key => (string[])["JSON.GET", key, "$[0]"])];
        const string Script = "local all = {} for i, key in ipairs(KEYS) do all[i] = redis.call('JSON.GET', key, '$[0]') end return all";

        Assert.Equal(expected, Texts(["JSON.MGET", .. keys, "$[0]"]));
        Assert.Equal(expected, Texts([["WATCH", "0"], ["MULTI"], .. reads, ["EXEC"]]));
        Assert.Equal(expected, Texts([["MULTI"], .. reads, ["DBSIZE"], ["EXEC"]]).SkipLast(1));
        Assert.Equal(expected, Texts(["EVAL_RO", Script, $"{keys.Length}", .. keys]));
        Assert.StartsWith("-OOM", client.Do(["SUNION", .. keys]));

        IEnumerable<string?> Texts(params string[][] commands) => client.RequireAll(commands)[^1].Items.Select(static item => item.Text);
    }
}
