using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests the access statistics that OBJECT reports, and which commands update them.</summary>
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
    public void Available_statistics_depend_on_the_eviction_policy(string subcommand, EvictionPolicy policy, string reply) =>
        Assert.StartsWith(
        reply,
        Read(
            $"OBJECT {subcommand} a", new ReadEnvironment(1000, UsageClock: Usage.ClockAfter(TimeSpan.FromSeconds(600.5)), Policy: policy)),
        StringComparison.Ordinal);

    /// <summary>Each server tracks accesses separately, but a command in the log must produce the same reply on all of them.</summary>
    [Theory]
    [InlineData("FREQ")]
    [InlineData("IDLETIME")]
    public void Access_statistics_are_unavailable_in_the_log(string subcommand) =>
        Assert.Equal("-ERR every server counts uses by itself: ask outside of what writes", _log.Do("OBJECT", subcommand, "a"));

    [Fact]
    public void No_touch_reads_do_not_update_the_access_time_except_for_TOUCH()
    {
        var later = Usage.ClockAfter(TimeSpan.FromMinutes(1));
        Read("GET a", new ReadEnvironment(1000, UsageClock: later, NoTouch: true));
        Assert.Equal(60, IdleSeconds(later), 0.1);
        Read("TOUCH a", new ReadEnvironment(1000, UsageClock: later, NoTouch: true));
        Assert.Equal(0, IdleSeconds(later));
    }

    private double IdleSeconds(uint clock) => _log.State.Find(TestLog.Bytes("a"))!.Usage.IdleAt(clock).TotalSeconds;

    private string Read(string command, ReadEnvironment environment)
    {
        var writer = new OperationWriter();
        writer.Add(command.Split(' '));
        var rest = writer.Written;
        Assert.True(new OperationReader().TryRead(ref rest, out var frame));
        using var reply = new ReplyWriter();
        frame.Operation.Read(frame.Arguments, _log.State.Find(TestLog.Bytes("a")), reply, environment with { Reads = _log.State.Reads });
        return TestLog.Text(reply.Written.Span);
    }
}
