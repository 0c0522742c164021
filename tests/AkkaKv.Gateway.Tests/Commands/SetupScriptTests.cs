using AkkaKv.Gateway.Commands;

namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>Tests the CONFIG commands of scripts and operators that were written for Redis.</summary>
public sealed class SetupScriptTests : IDisposable
{
    private readonly GatewayFixture _fixture = new(static settings => settings with
    {
        Threads = 2,
        ValueBytesMax = 1 << 20,
        Servers = static () => [.. Enumerable.Range(1, 4).Select(static id => new ServerListing(id, "", "kv", 1, 0) { IsVoter = id < 4 })],
    });

    private readonly RawClient _client;

    public SetupScriptTests() => _client = _fixture.Connect();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Every_reported_value_can_be_set_again_and_needs_no_rewrite()
    {
        var pairs = _client.Request("CONFIG", "GET", "*").Items.Chunk(2).Where(static pair => pair[0].Text != "requirepass").ToList();

        Assert.Equal(ConfigParameter.All.Length - 1, pairs.Count);
        Assert.All(pairs, pair => Assert.Equal("OK", _client.Do("CONFIG", "SET", pair[0].Text, pair[1].Text)));
        _client.Run("CONFIG REWRITE => OK");
    }

    [Fact]
    public void Value_that_is_already_true_is_accepted_in_any_spelling() => _client.Run(
        "CONFIG SET appendonly YES appendfsync Always proto-max-bulk-len 1MB => OK",
        "CONFIG SET stop-writes-on-bgsave-error no protected-mode no min-replicas-to-write 1 io-threads 2 => OK");

    [Theory]
    [InlineData("appendfsync", "everysec", "it is 'always', because every write is on disk before its reply")]
    [InlineData("save", "900 1", "it is '', because every write is on disk before its reply")]
    [InlineData("min-replicas-to-write", "2", "it is '1', because a write needs a majority")]
    [InlineData("proto-max-bulk-len", "1m", "change the server's configuration file")]
    [InlineData("auto-aof-rewrite-percentage", "0", "CONFIG SET - 'auto-aof-rewrite-percentage': there is no AOF")]
    [InlineData("lua-time-limit", "10000", "CONFIG SET - 'lua-time-limit': the setting max-command-time")]
    public void Any_other_value_is_refused_with_the_reason(string name, string value, string reason)
    {
        Assert.Contains(reason, _client.Do("CONFIG", "SET", "timeout", "7", name, value), StringComparison.Ordinal);
        _client.Run("CONFIG GET timeout => [timeout, 0]");
    }

    [Fact]
    public void Rewrite_succeeds_only_if_a_restart_would_keep_all_changes()
    {
        const string Lost = "-ERR The server is running without a config file that it may write; a restart resets";
        _client.Run(
            "CONFIG SET maxmemory-policy allkeys-lru => OK",
            "CONFIG REWRITE => OK",
            "CONFIG SET timeout 5 notify-keyspace-events KEA => OK",
            "CONFIG SET timeout 6 => OK",
            $"CONFIG REWRITE => {Lost} notify-keyspace-events, timeout",
            "CONFIG SET timeout 0 => OK",
            $"CONFIG REWRITE => {Lost} notify-keyspace-events");
    }
}
