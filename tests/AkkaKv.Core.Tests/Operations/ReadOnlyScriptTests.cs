using AkkaKv.Core.Operations;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests read-only scripts that run outside the log, on session threads.</summary>
public sealed class ReadOnlyScriptTests
{
    private const int InlineWorkMax = ReadSet.InlineWorkMax;

    private readonly TestLog _log = new();

    [Theory]
    [InlineData("return redis.call('get', 'k')", "$1\r\nv\r\n")]
    [InlineData("return redis.call('dbsize')", ":1\r\n")]
    [InlineData("redis.call('select', 1) return redis.call('dbsize')", ":0\r\n")]
    [InlineData("return redis.pcall('del', 'k')", "-ERR Write commands are not allowed from read-only scripts.\r\n")]
    public void Cached_scripts_reply_as_in_the_log(string script, string reply)
    {
        _log.Do("SET", "k", "v");
        Assert.Null(Read(script));
        _log.Do("EVAL_RO", script, "0");

        Assert.Equal(reply, Read(script));
    }

    [Theory]
    [InlineData("while true do end")]
    [InlineData("return ('x'):rep(1000000)")]
    [InlineData("return #redis.call('smembers', KEYS[1])")]
    public void Expensive_scripts_fall_back_to_the_log(string script)
    {
        _log.Do(["SADD", "large", .. Enumerable.Range(0, 30_000).Select(i => $"{i}")]);
        _log.Do("EVAL_RO", script, "1", "large");

        Assert.Null(Read(script));
    }

    /// <summary>
    /// The writer updates two values in place in one entry. A read that passes validation never sees only one of the updates.
    /// </summary>
    [Fact]
    public async Task Script_reads_a_consistent_state()
    {
        const string Script = "return {redis.call('get', 'a'), redis.call('get', 'b')}";
        void Write(int number) => _log.Run(writer =>
        {
            writer.Add("SET", "a", $"{number:D9}");
            writer.Add("SET", "b", $"{number:D9}");
        });
        Write(0);
        _log.Do("EVAL_RO", Script, "0");
        using var stop = new CancellationTokenSource();
        using var started = new ManualResetEventSlim();
        var reader = Task.Run(() =>
        {
            var reads = 0;
            while (!stop.IsCancellationRequested)
            {
                if (!_log.State.TryBeginRead(out var token)) continue;
                var reply = Read(Script)!.Split("\r\n");
                if (!_log.State.IsUnchanged(token)) continue;
                Assert.Equal(reply[2], reply[4]);
                reads++;
                started.Set();
            }

            return reads;
        });
        Assert.True(started.Wait(TimeSpan.FromSeconds(30)));
        for (var i = 1; i < 20_000; i++) Write(i);
        await stop.CancelAsync();

        Assert.InRange(await reader, 1, int.MaxValue);
    }

    [Fact]
    public async Task Script_can_parse_the_reply_of_XREAD_although_its_stream_vanishes()
    {
        const string Script = "redis.call('XREAD', 'STREAMS', 'stream', 0) return 1";
        _log.Do("EVAL_RO", Script, "0");
        var writer = Task.Run(() =>
        {
            for (var i = 0; i < 20_000; i++) _log.Do(i % 2 == 0 ? ["XADD", "stream", "1-1", "f", "v"] : ["DEL", "stream"]);
        });

        while (!writer.IsCompleted) Assert.Equal(":1\r\n", Read(Script));
        await writer;
    }

    /// <summary>Returns the reply of a script, or null if it must go through the log.</summary>
    private string? Read(string script)
    {
        var writer = new OperationWriter();
        writer.Add("EVAL_RO", script, "1", "large");
        var request = writer.Written;
        Assert.True(new OperationReader().TryRead(ref request, out var command));
        using var reply = new ReplyWriter();
        var readSet = ReadSet.Of(command.Operation, command.Arguments, _log.State);
        return command.Operation.TryReadInline(command.Arguments, readSet, reply, new ReadEnvironment(InlineWorkMax), out _)
            ? System.Text.Encoding.Latin1.GetString(reply.Written.Span)
            : null;
    }
}
