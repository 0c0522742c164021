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
    public void Access_statistics_are_unavailable_in_the_log(string subcommand)
    {
        var (released, current) = (TestLog.AtLevel(FeatureLevel.V5), TestLog.AtLevel(FeatureLevel.Current));
        released.Do("SET", "a", "v");
        current.Do("SET", "a", "v");

        Assert.Equal("-ERR every server counts uses by itself: ask outside of what writes", released.Do("OBJECT", subcommand, "a"));
        Assert.Equal(
            $"-ERR OBJECT {subcommand} is not allowed in a script or transaction that writes", current.Do("OBJECT", subcommand, "a"));
    }

    [Theory]
    [InlineData(FeatureLevel.V5, "nobody else writes to it", "alone and outside of transactions")]
    [InlineData(FeatureLevel.Current, "is read-only", "not in a script or transaction")]
    public void Errors_about_the_change_stream_keep_their_released_texts(int level, string write, string read)
    {
        var log = TestLog.AtLevel(level);

        Assert.Contains(write, log.Do("EVAL", "return redis.pcall('SET', 'akkakv:changes', 1)", "0"), StringComparison.Ordinal);
        Assert.Contains(read, log.Do("XREAD", "STREAMS", "akkakv:changes", "0"), StringComparison.Ordinal);
    }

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
