using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Tests.State;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests that a script's messages are delivered once, after its writes are visible, and only if it was not rolled back.</summary>
public sealed class ScriptMessageTests : IScriptSubscribers
{
    private readonly TestLog _log = new();
    private readonly List<string> _received = [];
    private string? _unsubscribedChannel;
    private long _bytes;

    public ScriptMessageTests() => _log.State.Feed = new ChangeFeed { Subscribers = this };

    bool IScriptSubscribers.HasSubscribers(bool isSharded, ReadOnlySpan<byte> channel) => Text(channel) != _unsubscribedChannel;

    void IScriptSubscribers.OnPublished(LogIndex index, ReadOnlySpan<ScriptMessage> messages)
    {
        Assert.Equal(index, _log.State.AppliedIndex);
        foreach (var message in messages)
        {
            _bytes += message.Content.Length;
            if (_received.Count < 10)
            {
                _received.Add($"{(message.IsSharded ? "shard " : "")}{Text(message.Channel)}: {Text(message.Content)}");
            }
        }
    }

    [Fact]
    public void Messages_are_delivered_in_order_and_replies_do_not_depend_on_subscribers()
    {
        const string Script = "return {redis.call('publish', 'a', 1), redis.call('spublish', KEYS[1], 'x'), redis.call('publish', 'a', 2)}";
        Assert.Equal("[0, 0, 0]", _log.Do("EVAL", Script, "1", "b"));
        Assert.Equal(["a: 1", "shard b: x", "a: 2"], Take());
        _unsubscribedChannel = "a";
        Assert.Equal("[0, 0, 0]", _log.Do("EVAL", Script, "1", "b"));
        Assert.Equal(["shard b: x"], Take());
    }

    [Theory]
    [InlineData("redis.call('publish', 'a', 'b') error('oh')", "-ERR user_script:1: oh", 1)]
    [InlineData("redis.call('publish', 'a', 'b') while true do end", "-ERR the script asks for more", 0)]
    [InlineData("redis.call('publish', 'a', 'b') return redis.call('set', 'hidden', 1)", "OK", 1)]
    [InlineData("return redis.call('publish', string.rep('a', 65537), '')", "-ERR channel is longer than the 65536 bytes allowed", 0)]
    [InlineData("return redis.call('publish', 'a')", "-ERR Wrong number of args", 0)]
    [InlineData("#!lua flags=no-writes\nredis.call('publish', 'a', 'b')", "-ERR Write commands are not allowed from read-only scripts.", 0)]
    public void Messages_are_delivered_only_if_the_script_is_not_rolled_back(string script, string reply, int messages)
    {
        Assert.StartsWith(reply, _log.Do("EVAL", script, "0"), StringComparison.Ordinal);
        Assert.Equal(messages, Take().Length);
    }

    [Fact]
    public void Rolled_back_transaction_publishes_nothing()
    {
        const string Script = "return\tredis.call('publish','a','b')";
        Assert.Equal("[0, 0]", _log.Run(static writer => writer.Transaction([], $"EVAL {Script} 0", $"EVAL {Script} 0")));
        Assert.Equal(2, Take().Length);
        _log.Do("SETRANGE", "long", "8000000", "x");
        _log.Run(static writer => writer.Transaction([], [$"EVAL {Script} 0", .. Enumerable.Repeat("GET long", 5)]));
        Assert.Empty(Take());
    }

    /// <summary>Otherwise one small request could exhaust the memory of every server.</summary>
    [Theory]
    [InlineData("string.rep('x', 1048576)", 5, 8 * 1024 * 1024)]
    [InlineData("''", 20_000, 1)]
    public void Publishing_from_a_script_is_bounded(string content, int messages, long bytesMax)
    {
        const string Script = "local text = {0} for i = 1, {1} do redis.call('publish', 'a', text) end return 'said'";
        Assert.Equal("\"said\"", _log.Do("EVAL", Script.Replace("{0}", content).Replace("{1}", $"{messages}"), "0"));
        Assert.InRange(_bytes, 0, bytesMax);
        Take();
        var flood = _log.Do("EVAL", Script.Replace("{0}", content).Replace("{1}", "100000"), "0");
        Assert.StartsWith("-ERR the script asks for more", flood, StringComparison.Ordinal);
        Assert.Empty(Take());
    }

    [Fact]
    public void Scripts_obey_channel_and_command_permissions()
    {
        _log.Do("ACL", "SETUSER", "", "joe", "on", "+@all", "~*", "&ok*");
        Assert.Equal("0", DoAsJoe("return redis.call('publish', 'okay', 'x')"));
        Assert.Contains("channel", DoAsJoe("return redis.call('publish', 'other', 'x')"), StringComparison.Ordinal);
        Assert.Equal("nil", DoAsJoe("return redis.acl_check_cmd('publish', 'other', 'x')"));
        _log.Do("ACL", "SETUSER", "", "joe", "-publish", "-ping");
        Assert.Contains("'publish'", DoAsJoe("return redis.call('publish', 'okay', 'x')"), StringComparison.Ordinal);
        Assert.Contains("'ping'", DoAsJoe("return redis.call('ping')"), StringComparison.Ordinal);
        Assert.Equal(["okay: x"], Take());

        string DoAsJoe(string script) => _log.Run(writer =>
        {
            var inner = new OperationWriter();
            inner.Add("EVAL", script, "0");
            var written = inner.Written;
            Assert.True(new OperationReader().TryRead(ref written, out var command));
            ScriptOnAnyKeys.Write(writer, command.Operation, command.Arguments, Limits.ValueBytesMax, 0, "joe");
        });
    }

    private string[] Take()
    {
        string[] received = [.. _received];
        _received.Clear();
        return received;
    }
}
