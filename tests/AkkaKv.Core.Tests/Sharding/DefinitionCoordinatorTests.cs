using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Sharding;

/// <summary>The decisions of a server of shard 1 about changes of definitions (rule S6). The test plays the shards and the clock.</summary>
public sealed class DefinitionCoordinatorTests
{
    private const int Version = 5;
    private const int TimeoutMilliseconds = 5000;
    private const string Flush = "SCRIPT FLUSH";
    private const string Load = "SCRIPT LOAD return(1)";
    private const string Accepted = "-" + DefinitionCoordinator.AcceptedPrefix + ", but shard ";

    private readonly DefinitionCoordinator _coordinator = new(TimeSpan.FromMilliseconds(TimeoutMilliseconds));

    /// <summary>The calls so far, each as its shard and its subcommand, such as <c>0 version</c>.</summary>
    private readonly List<string> _calls = [];

    /// <summary>The calls that do not get the usual reply.</summary>
    private readonly Dictionary<string, Fault> _faults = [];
    private ShardState _own = new(1, TestShards.Directory(4)) { Definitions = new(Version, 1) };
    private Instant _now;

    public enum Fault
    {
        None,

        /// <summary>The call never completes.</summary>
        Silent,

        /// <summary>The link reports at once that the outcome is unknown.</summary>
        Unreachable,
        Error,

        /// <summary>The shard's release does not have the command.</summary>
        Unknown,

        /// <summary>The shard reports the previous version.</summary>
        Behind,
    }

    [Theory]
    [InlineData("", Fault.None, "OK", 0, true)]
    [InlineData("0 version", Fault.Unreachable, "-NOREPLICAS", 0, false)]
    [InlineData("0 version", Fault.Silent, "-NOREPLICAS", TimeoutMilliseconds, false)]
    [InlineData("0 flush", Fault.Unreachable, "-UNCERTAIN shard 0 did not reply", 0, true)]
    [InlineData("0 flush", Fault.Silent, "-UNCERTAIN shard 0 did not reply", 2 * TimeoutMilliseconds, true)]
    [InlineData("0 flush", Fault.Error, "-ERR refused", 0, true)]
    [InlineData("0 recipients", Fault.Error, Accepted + "0", 0, true)]
    [InlineData("0 recipients", Fault.Silent, Accepted + "0", TimeoutMilliseconds, true)]
    [InlineData("3 version", Fault.Silent, Accepted + "3", TimeoutMilliseconds, true)]
    [InlineData("3 version", Fault.Unreachable, Accepted + "3", TimeoutMilliseconds, true)]
    [InlineData("3 version", Fault.Error, Accepted + "3", TimeoutMilliseconds, true)]
    [InlineData("2 version", Fault.Behind, Accepted + "2", TimeoutMilliseconds, true)]
    public void Reply_to_a_change_states_how_far_it_got(string call, Fault fault, string prefix, int milliseconds, bool isSent)
    {
        _faults[call] = fault;

        var (reply, elapsed) = Execute(Flush);

        Assert.StartsWith(prefix, $"{reply}", StringComparison.Ordinal);
        Assert.Equal((milliseconds, isSent ? 1 : 0), (elapsed, _calls.Count(static name => name == "0 flush")));
    }

    [Theory]
    [InlineData("", Fault.None, 0, true)]
    [InlineData("0 load", Fault.Error, 0, true)]
    [InlineData("0 load", Fault.Unreachable, 0, false)]
    [InlineData("0 load", Fault.Silent, 1000, false)]
    [InlineData("0 recipients", Fault.Silent, 1000, false)]
    [InlineData("2 version", Fault.Silent, 1000, true)]
    [InlineData("2 version", Fault.Behind, 1000, true)]
    public void Script_load_waits_for_a_late_shard_only_once(string call, Fault fault, int milliseconds, bool isSentAgain)
    {
        (_faults[call], _faults["0 version"]) = (fault, Fault.Silent);
        Assert.Equal((null, milliseconds), Execute(Load));
        _calls.Clear();

        Assert.Equal((null, 0), Execute(Load));
        Assert.Equal(isSentAgain, _calls.Contains("0 load"));
    }

    [Theory]
    [InlineData("", Fault.None, "OK", true)]
    [InlineData("0 recipients", Fault.Silent, "-NOREPLICAS shard 0", false)]
    [InlineData("0 recipients", Fault.Error, "-ERR refused", false)]
    [InlineData("2 level", Fault.Silent, "-NOREPLICAS shard 2", false)]
    [InlineData("3 level", Fault.Error, "-ERR search indexes need feature level 6; upgrade all servers of shard 3", false)]
    [InlineData("0 ft.create", Fault.Error, "-ERR refused", true)]
    public void Index_is_created_only_if_all_shards_can_hold_it(string call, Fault fault, string prefix, bool isSent)
    {
        _faults[call] = fault;

        Assert.StartsWith(prefix, $"{Execute("FT.CREATE i SCHEMA t TEXT").Reply}", StringComparison.Ordinal);
        Assert.Equal((isSent, isSent), (_calls.Contains("0 ft.create"), _calls.Contains("3 version")));
    }

    [Fact]
    public void Change_of_an_index_names_the_upgrade_that_shard_0_needs()
    {
        _faults["0 ft.dropindex"] = Fault.Unknown;

        Assert.EndsWith("upgrade all servers of shard 0", $"{Execute("FT.DROPINDEX i").Reply}", StringComparison.Ordinal);
    }

    [Fact]
    public void Shard_that_never_answers_gets_one_poll_at_a_time_until_it_returns()
    {
        _faults["2 version"] = Fault.Silent;
        for (var i = 0; i < 20; i++) Assert.StartsWith(Accepted + "2", $"{Execute(Flush).Reply}", StringComparison.Ordinal);
        _calls.Clear();

        var end = _now + (100 * AgentContext.CallTimeout);
        RunUntil(() => _now >= end);
        Assert.InRange(_calls.Count, 90, 101);

        _faults.Clear();
        RunUntil(static () => false);
        _calls.Clear();
        Assert.Equal(Instant.Never, Step());
        Assert.Equal(("OK", 0), Describe(Execute(Flush)));
        Assert.Equal(["0 version", "0 flush", "0 recipients"], _calls);
    }

    [Fact]
    public void Own_shard_counts_once_this_server_has_applied_the_version()
    {
        var applied = _own;
        _own = applied with { Definitions = new(Version - 1, 1) };
        RespValue? reply = null;
        _coordinator.Begin(Parse(Flush), result => reply = result);

        RunUntil(() => _now >= default(Instant) + TimeSpan.FromSeconds(1));
        Assert.Null(reply);
        _own = applied;
        RunUntil(() => reply is not null);

        Assert.Equal("OK", $"{reply}");
        Assert.DoesNotContain("1 version", _calls);
    }

    [Fact]
    public void Removed_shard_is_not_awaited()
    {
        _faults["2 version"] = Fault.Silent;
        _own = _own with { Directory = _own.Directory.With(2, _own.Directory.Shards[2] with { IsRemoved = true }) };

        Assert.Equal(("OK", 0), Describe(Execute(Flush)));
    }

    [Theory]
    [InlineData(true, Version, "ERR this shard has been removed")]
    [InlineData(false, 0, "TRYAGAIN this shard has not received")]
    public void Shard_without_current_users_sends_nothing(bool isRemoved, long version, string refusal)
    {
        _own = _own with { Definitions = new(version, 0), Directory = _own.Directory.With(1, _own.Listing with { IsRemoved = isRemoved }) };

        Assert.StartsWith(refusal, DefinitionCoordinator.FindRefusal(_own), StringComparison.Ordinal);
        Assert.Equal((null, 0), Execute(Load));
        Assert.Empty(_calls);
    }

    private static OwnedRequest Parse(string line) => new(RandomCommands.ArgumentsOf(line.Split(' ')));

    private static RespValue Number(long value) => new(RespKind.Integer, default, value, []);

    private static (string Reply, int Milliseconds) Describe((RespValue? Reply, int Milliseconds) result) =>
        ($"{result.Reply}", result.Milliseconds);

    private (RespValue? Reply, int Milliseconds) Execute(string line)
    {
        var (began, replies) = (_now, new List<RespValue?>());
        _coordinator.Begin(Parse(line), replies.Add);
        RunUntil(() => replies.Count > 0);
        return (Assert.Single(replies), (int)(_now - began).TotalMilliseconds);
    }

    /// <summary>Advances the clock from timeout to timeout, until a condition holds or the coordinator is idle.</summary>
    private void RunUntil(Func<bool> isDone)
    {
        for (var wake = Step(); !isDone() && wake != Instant.Never; wake = Step()) _now = wake;
    }

    /// <summary>Steps until the coordinator makes no more calls at the current time.</summary>
    private Instant Step()
    {
        var calls = new List<ShardEffect>();
        var wake = _coordinator.Step(_own, _now, calls);
        calls.ForEach(call => Answer((ShardCall)call));
        return calls.Count == 0 ? wake : Step();
    }

    private void Answer(ShardCall call)
    {
        var subcommand = OperationTable.Find(call.Request.Arguments)!.Name.Split('|')[^1];
        _calls.Add($"{call.Shard} {subcommand}");
        var fault = _faults.GetValueOrDefault(_calls[^1]);
        if (fault == Fault.Silent) return;
        call.Complete((fault, subcommand) switch
        {
            (Fault.Unreachable, _) => null,
            (Fault.Error, _) => new RespValue(RespKind.Error, "ERR refused"u8.ToArray(), 0, []),
            (Fault.Unknown, _) => new RespValue(RespKind.Error, TestLog.Bytes(DefinitionCoordinator.UnknownCallError), 0, []),
            (Fault.Behind, _) => Number(Version - 1),
            (_, "version") => Number(Version),
            (_, "recipients") => new RespValue(RespKind.Array, default, 0, [Number(Version), Number(0), Number(1), Number(2), Number(3)]),
            _ => new RespValue(RespKind.SimpleString, "OK"u8.ToArray(), 0, []),
        });
    }
}
