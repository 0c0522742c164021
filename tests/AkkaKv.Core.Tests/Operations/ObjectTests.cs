using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>What OBJECT says of how keys are used, and what counts as a use.</summary>
public sealed class ObjectTests
{
    private readonly TestLog _log = new();

    public ObjectTests() => _log.Do("SET", "a", "1");

    [Theory]
    [InlineData("FREQ", EvictionPolicy.AllKeysLfu, ":2")]
    [InlineData("FREQ", EvictionPolicy.VolatileLfu, ":2")]
    [InlineData("FREQ", EvictionPolicy.NoEviction, "-ERR An LFU maxmemory policy is not selected, access frequency not tracked.")]
    [InlineData("IDLETIME", EvictionPolicy.NoEviction, ":600")]
    [InlineData("IDLETIME", EvictionPolicy.AllKeysLru, ":600")]
    [InlineData("IDLETIME", EvictionPolicy.AllKeysLfu, "-ERR An LFU maxmemory policy is selected, idle time not tracked.")]
    public void What_is_known_depends_on_the_policy(string what, EvictionPolicy policy, string reply) => Assert.StartsWith(
        reply,
        Read($"OBJECT {what} a", new ReadEnvironment(1000, UsageClock: Usage.ClockAfter(TimeSpan.FromSeconds(600.5)), Policy: policy)),
        StringComparison.Ordinal);

    /// <summary>Every server counts for itself, and all must write the same reply.</summary>
    [Theory]
    [InlineData("FREQ")]
    [InlineData("IDLETIME")]
    public void The_log_says_nothing_of_it(string what) =>
        Assert.Equal("-ERR every server counts uses by itself: ask outside of what writes", _log.Do("OBJECT", what, "a"));

    [Fact]
    public void Who_only_glances_leaves_no_trace_unless_he_says_TOUCH()
    {
        var later = Usage.ClockAfter(TimeSpan.FromMinutes(1));
        Read("GET a", new ReadEnvironment(1000, UsageClock: later, NoTouch: true));
        Assert.Equal(60, IdleSeconds(later), 0.1);
        Read("TOUCH a", new ReadEnvironment(1000, UsageClock: later, NoTouch: true));
        Assert.Equal(0, IdleSeconds(later));
    }

    private double IdleSeconds(uint clock) => _log.State.Find(TestLog.Bytes("a"))!.Usage.IdleAt(clock).TotalSeconds;

    private string Read(string command, ReadEnvironment circumstances)
    {
        var writer = new OperationWriter();
        writer.Add(command.Split(' '));
        var rest = writer.Written;
        Assert.True(new OperationReader().TryRead(ref rest, out var frame));
        using var reply = new ReplyWriter();
        frame.Operation.Read(frame.Arguments, _log.State.Find(TestLog.Bytes("a")), reply, circumstances);
        return TestLog.Text(reply.Written.Span);
    }
}
