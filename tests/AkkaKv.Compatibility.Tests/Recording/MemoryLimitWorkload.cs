namespace AkkaKv.Compatibility.Tests.Recording;

/// <summary>
/// Takes a store through each state of its memory limit (rule R23), and leaves no key behind. The commands are pipelined, so that the log
/// decides on them instead of their origin. Filters fill the store, because they count with their full size and take no disk space.
/// </summary>
internal static class MemoryLimitWorkload
{
    /// <summary>The server's heap: 256 MiB, which gives the data a limit of 160 MiB.</summary>
    public const string HeapLimit = "0x10000000";

    private const int Keys = 400;

    public static void Run(RawClient client)
    {
        client.RequireAll([.. Enumerable.Range(0, Keys).Select(static i => new[] { "HSET", $"limit:{i}", "a", "1", "b", "2" })]);
        client.Require("XADD", "limit:stream", "1-1", "job", "1");
        client.Require("XGROUP", "CREATE", "limit:stream", "group", "0");
        ExceedTheMemoryOfACommand(client);
        Fill(client);
        UseTheMarginOfScripts(client);
        ReachTheHardLimit(client);
        WaitForEviction(client);
        client.Require(["DEL", .. client.Require("KEYS", "limit:*").Items.Select(static key => key.Text)]);
    }

    private static void ExceedTheMemoryOfACommand(RawClient client)
    {
        Expect(client, "ERR the command needs more memory", CreateStrings(100));
        client.Require("BF.RESERVE", "limit:filter", "0.01", "60000000");
        Expect(client, "OOM the command needs more memory", CreateStrings(40));
        Expect(client, "OOM the command would grow", ["MULTI"], Copy("limit:first"), Copy("limit:second"), ["EXEC"]);
        client.Require("DEL", "limit:filter");
        Expect(client, "OOM the command would grow", ["BF.RESERVE", "limit:huge", "0.01", "1000000000"]);

        static string[] Copy(string target) => ["COPY", "limit:filter", target];
        static string[] CreateStrings(int megabytes) =>
            ["EVAL", $"for i = 1, {megabytes} do redis.call('SETRANGE', 'limit:long:' .. i, 1000000, 'x') end", "0"];
    }

    private static void Fill(RawClient client)
    {
        Expect(
            client, "OOM command not allowed",
            ["BF.RESERVE", "limit:filter", "0.01", "90000000"], ["SET", "limit:refused", "1"], ["EXPIRE", "limit:0", "100000"],
            ["EVAL", "return redis.call('SET', KEYS[1], 1)", "1", "limit:refused"],
            ["EVAL", "redis.call('HDEL', KEYS[1], 'b') return redis.call('APPEND', KEYS[2], 2)", "2", "limit:0", "limit:moved"],
            ["EVAL", "#!lua flags=allow-oom\nreturn redis.call('SET', KEYS[1], 1)", "1", "limit:allowed"],
            ["DEL", "limit:filter"], ["SET", "limit:accepted", "1"]);
    }

    /// <summary>The first scripts take the data beyond its limit, and the last ones are rolled back.</summary>
    private static void UseTheMarginOfScripts(RawClient client)
    {
        const string Grow = "redis.call('DEL', KEYS[1]) return redis.call('SETRANGE', KEYS[1], 20000, 'x')";
        string[] keys = [.. Enumerable.Range(0, 60).Select(static i => $"limit:margin:{i}")];
        client.Require("BF.RESERVE", "limit:filter", "0.01", "10000000");
        var policy = client.Require("CONFIG", "GET", "maxmemory-policy").Items[1].Text;
        client.Require("CONFIG", "SET", "maxmemory", $"{client.Info("memory", "used_memory") + 50_000}", "maxmemory-policy", "noeviction");
        Expect(client, "OOM command not allowed", [.. keys.Select(static key => new[] { "EVAL", Grow, "1", key })]);

        // SCRIPT LOAD is refused until the gateway has learned of the shortage.
        string[] load = ["SCRIPT", "LOAD", "return 'in a full store'"];
        SpinWait.SpinUntil(() => !client.Request(load).IsError, Wait.Timeout);
        client.Require("EVALSHA", client.Require(load).Text, "0");
        if (client.Require(["DEL", "limit:filter", .. keys]).Integer < 10)
            throw new InvalidOperationException("The scripts got no margin.");
        client.Require("CONFIG", "SET", "maxmemory", "0", "maxmemory-policy", policy);
    }

    /// <summary>Only one command can pass the limit, so it is the one that nearly reaches the hard limit.</summary>
    private static void ReachTheHardLimit(RawClient client)
    {
        var (low, high) = (100_000_000L, 200_000_000L);
        while (low + 1 < high)
        {
            var capacity = (low + high) / 2;
            var fits = !client.Request("BF.RESERVE", "limit:filter", "0.01", $"{capacity}").IsError;
            (low, high) = fits ? (capacity, high) : (low, capacity);
            client.Require("DEL", "limit:filter");
        }

        client.Require("BF.RESERVE", "limit:filter", "0.01", $"{low - 2000}");
        Expect(client, "OOM the command would grow",
        [
            .. Enumerable.Range(0, Keys).Select(static i => new[] { "HGETEX", $"limit:{i}", "EX", "100000", "FIELDS", "1", "a" }),
            ["XREADGROUP", "GROUP", "group", "worker", "STREAMS", "limit:stream", ">"],
        ]);

        // The deletions get an entry of their own, so that a snapshot can be taken at the hard limit.
        client.RequireAll([["EVAL", "return redis.call('DEL', KEYS[1])", "1", "limit:1"], ["DEL", "limit:filter"]]);
    }

    /// <summary>The policy evicts the values that are written here, because they expire first.</summary>
    private static void WaitForEviction(RawClient client)
    {
        client.Require("CONFIG", "SET", "maxmemory", $"{client.Info("memory", "used_memory") + 4_000_000}");
        client.Require("CONFIG", "SET", "maxmemory-policy", "volatile-ttl");
        const string Create = "for _, key in ipairs(KEYS) do redis.call('SETRANGE', key, 1000000, 'x') redis.call('EXPIRE', key, 30) end";
        string[] keys = [.. Enumerable.Range(0, 20).Select(static i => $"limit:page:{i}")];
        client.RequireAll([["EVAL", Create, $"{keys.Length}", .. keys], ["SET", "limit:waiting", "1"]]);
        client.Require("CONFIG", "SET", "maxmemory", "0");
    }

    /// <summary>Sends commands, at least one of which must get an error.</summary>
    public static void Expect(RawClient client, string error, params string[][] commands)
    {
        var replies = client.Pipeline(commands);
        if (!Array.Exists(replies, reply => reply.IsError && reply.Text.StartsWith(error, StringComparison.Ordinal)))
            throw new InvalidOperationException($"No command got '{error}': {string.Join(", ", replies.AsEnumerable())}");
    }
}
