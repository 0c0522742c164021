using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Routing;

/// <summary>
/// Sends every command that has a key or a shard channel down every route, in every phase of a move, at its source and its target. A shard
/// that serves the slot must reply like a store without shards, and any other must refuse the command.
/// </summary>
public sealed class EveryMovePhaseTests
{
    private const string Paused = "-TRYAGAIN the slot is moving";
    private const string Suspended = "-TRYAGAIN this store is about to replace a lost shard, has been replaced";
    private const string NonLocal = "-ERR Script attempted to access a non local key";
    private const string NoSlots = "-CLUSTERDOWN Hash slot not served";

    private static readonly string[] Others =
        ["WATCH key", "SPUBLISH key message", "SSUBSCRIBE key", "XREAD BLOCK 9 STREAMS key 0", "XREAD BLOCK 9 STREAMS key $",
        "XREADGROUP GROUP group member BLOCK 9 STREAMS key >"];

    private static readonly List<(CommandSpec Command, string[] Request)> Requests =
        [.. OneOfEach.Operations.Concat(Others).Select(Parse).OfType<(CommandSpec, string[])>()];

    private static readonly Lazy<List<string>> WithoutShards = new(static () =>
    {
        using var fixture = Start(awaitsDeployment: false);
        return [.. SendAll(fixture).Select(static result => result.Reply)];
    });

    public enum Phase
    {
        NotAdded,
        SourceCopying,
        SourceFrozen,
        SourceAborted,
        SourceReleased,
        SourceFinished,
        TargetCopying,
        TargetSealed,
        TargetCancelled,
        TargetOwning,
        Replaced,
    }

    private enum Route
    {
        Direct,
        WithoutLease,

        /// <summary>Behind a write for another slot.</summary>
        Pipelined,
        InMulti,
        InScript,
        InScriptWithoutKeys,

        /// <summary>As the .NET API and an import send it: the keys only have to be in this shard.</summary>
        CrossSlot,
    }

    public static TheoryData<Phase> Phases { get; } = [.. Enum.GetValues<Phase>()];

    [Fact]
    public void Every_command_with_a_key_is_sent() => Assert.Empty(
        CommandTable.AllWithSubcommands.Where(static command => command.Keys.First > 0 && !command.Is(CommandFlags.Unlisted))
            .Except(Requests.Select(static request => request.Command)).Select(static command => command.Name));

    [Theory]
    [InlineData("STAGE BEGIN 7 REPLACE", NoSlots)]
    [InlineData("CLUSTER SLOTS", "[]")]
    [InlineData("CLUSTER INFO", "cluster_state:fail\r\ncluster_slots_assigned:0\r\n")]
    [InlineData("DBSIZE", "0")]
    public void Store_that_has_not_been_added_is_an_empty_cluster_node(string command, string expected)
    {
        using var fixture = Start(awaitsDeployment: true);
        fixture.Replica.Peers = [new PeerStatus(new ReplicaId(0), LogIndex.Zero, LeaseGranted: true, Reachable: true)];

        Assert.StartsWith(expected, fixture.Connect().Do(command.Split(' ')), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Phases))]
    public void Only_the_shard_that_serves_a_slot_answers_for_it(Phase phase)
    {
        using var fixture = Start(awaitsDeployment: true);
        var refusal = Enter(phase, new MovingSlot(fixture));
        var differences = new List<string>();
        foreach (var (result, plain) in SendAll(fixture).Zip(WithoutShards.Value))
        {
            var (command, route, reply, entries) = result;

            // The subscribers of a shard channel stay at the source until it releases the slot.
            var isChannel = command.Is(CommandFlags.PubSub) && route != Route.InScript;
            var expected = refusal is null || (phase == Phase.SourceFrozen && isChannel) ? plain
                : route == Route.InScriptWithoutKeys && phase != Phase.NotAdded ? NonLocal
                : refusal;
            if (!reply.StartsWith(expected, StringComparison.Ordinal))
                differences.Add($"{command.Name}, {route}: {reply} instead of {expected}");

            // Only the log can refuse a transaction or a script that has passed the gateway.
            var entriesMax = route is Route.Pipelined or Route.InMulti or Route.InScriptWithoutKeys ? 1 : 0;
            if (expected == refusal && entries > entriesMax)
                differences.Add($"{command.Name}, {route}: {entries} entries");
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
        if (refusal is not null)
            Assert.Equal(0, fixture.Replica.State.Count);
    }

    private static GatewayFixture Start(bool awaitsDeployment)
    {
        var fixture = new GatewayFixture(settings => settings with
        {
            RedisCluster = true,
            AwaitsDeployment = awaitsDeployment,
            RequestTimeout = TimeSpan.FromMilliseconds(5),
        });
        fixture.Replica.UnixMilliseconds = 4_000_000_000_000;
        return fixture;
    }

    /// <summary>Returns the beginning of the error that clients get in the phase; null if they are served.</summary>
    private static string? Enter(Phase phase, MovingSlot move)
    {
        (Action[] Steps, string? Refusal) plan = phase switch
        {
            Phase.NotAdded => ([], NoSlots),
            Phase.SourceCopying => ([move.Export], null),
            Phase.SourceFrozen => ([move.Freeze], Paused),
            Phase.SourceAborted => ([move.Freeze, move.Abort], null),
            Phase.SourceReleased => ([move.Freeze, move.Release], MovingSlot.Moved),
            Phase.SourceFinished => ([move.SendAway], MovingSlot.Moved),
            Phase.TargetCopying => ([move.SendAway, move.Import], MovingSlot.Moved),
            Phase.TargetSealed => ([move.SendAway, () => move.Seal()], Paused),
            Phase.TargetCancelled => ([move.SendAway, () => move.Seal(), move.Cancel], MovingSlot.Moved),
            Phase.TargetOwning => ([move.SendAway, () => move.Seal(), move.Own], null),
            _ => ([move.LearnOfReplacement], Suspended),
        };
        Array.ForEach(plan.Steps, static step => step());
        return plan.Refusal;
    }

    /// <summary>Puts the keys of an example into the moving slot. Returns null if clients cannot send it, or if it has no key.</summary>
    private static (CommandSpec, string[])? Parse(string line)
    {
        var tokens = Array.ConvertAll(line.Split(' '), static token => token switch
        {
            "key" or "other" or "value" or "a*" or "b*->c" => "{a}" + token,
            _ => token,
        });
        var request = new OwnedRequest(tokens[0], [.. tokens.Skip(1).Select(Encoding.Latin1.GetBytes)]);
        if (CommandTable.Find(request.Arguments) is not { } command)
            return null;
        if (command.Name is "evalsha_ro" or "fcall_ro")
            return (command, [.. tokens[..2], "1", "{a}key"]);
        if (command is IBlockingCommand && Array.IndexOf(tokens, "0") is > 0 and var timeout && command.Group != "stream")
            tokens[timeout] = "0.01";
        return tokens.Contains("{a}key") ? (command, tokens) : null;
    }

    private static IEnumerable<(CommandSpec Command, Route Route, string Reply, int Entries)> SendAll(GatewayFixture fixture)
    {
        foreach (var route in Enum.GetValues<Route>())
        {
            foreach (var (command, request) in Requests.Where(entry => Allows(route, entry.Command)))
            {
                using var client = new ProcessorClient(fixture.Context);
                if (fixture.Replica.State.Count > 0)
                    client.Execute(["DEL", "{a}key", "{a}other", "{a}value"], ["SELECT", "3"], ["DEL", "{a}key"], ["SELECT", "0"]);
                (fixture.Replica.HasLease, client.State.MayCrossSlots) = (route != Route.WithoutLease, route == Route.CrossSlot);
                var before = fixture.Replica.Entries.Count;
                var reply = Send(client, route, request).ToString();
                yield return (command, route, reply, fixture.Replica.Entries.Count - before);
            }
        }
    }

    private static bool Allows(Route route, CommandSpec command) => route switch
    {
        Route.InMulti => !command.Is(CommandFlags.NoMulti),
        Route.InScript or Route.InScriptWithoutKeys => !command.Is(CommandFlags.NoScript),
        _ => true,
    };

    private static RespValue Send(ProcessorClient client, Route route, string[] request)
    {
        const string Script = "return redis.pcall(unpack(ARGV))";
        var replies = route switch
        {
            Route.Pipelined => client.Execute(["DEL", "b"], request)[1..],
            Route.InMulti => client.Execute(["MULTI"], request, ["EXEC"])[1..],
            Route.InScript => client.Execute(["EVAL", Script, "1", "{a}key", .. request]),
            Route.InScriptWithoutKeys => client.Execute(["EVAL", Script, "0", .. request]),
            _ => client.Execute(request),
        };
        return route == Route.InMulti && !replies[0].IsError ? replies[1] : replies[0];
    }
}
