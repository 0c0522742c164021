using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Members;

/// <summary>
/// The MEMBER subcommands. MEMBER CHANGE only passes a request on to the leader, and the request may be lost, so a client repeats it until
/// MEMBER LIST shows another version. A refusal that depends on the state of the cluster has the prefix TRYAGAIN.
/// </summary>
internal static class MemberCommands
{
    private const CommandFlags Flags = CommandFlags.Admin | CommandFlags.NoScript | CommandFlags.NoMulti;

    public static readonly LocalCommand[] Commands =
    [
        new("server", "MEMBER|LIST", "Returns the cluster's servers with their roles, addresses and conditions.", Flags, List),
        ReplicaVerdict.Declare(
            "server", MemberChangeSyntax.Line, "Requests that the cluster consist of these servers, each a VOTER or a READ_REPLICA.", Flags,
            Request, "UNCERTAIN the replica is busy; the request may still reach the leader"),
        ReplicaVerdict.Declare(
            "server", "MEMBER|INIT [FORCE]", "Permits this server to bootstrap a new cluster during the next seconds, if it has no data.",
            Flags, Init, "TRYAGAIN the replica is busy; repeat the request"),
        new("server", "MEMBER|ROSTER", "Returns what a server needs to join: the cluster id, the encoded roster and the shared settings.",
            Flags, WriteRoster),
    ];

    private static void List(CommandContext context, RequestArguments arguments)
    {
        if (ReadListing(context.Gateway) is { } listing)
            listing.Write(context.Replies);
        else
            context.Replies.Error(StatusErrors.For(ReplyStatus.Loading));
    }

    private static void Request(GatewayContext gateway, RequestArguments arguments, Action<string?> done)
    {
        if (MemberChangeSyntax.Parse(arguments, out var invalid) is not { } change)
            done($"ERR {invalid}");
        else if (ReadListing(gateway) is not { } listing)
            done(StatusErrors.For(ReplyStatus.Loading));
        else if (listing.Version != change.Version)
            done($"TRYAGAIN the roster's version at this server is {listing.Version}, not {change.Version}");
        else if (gateway.Settings.FindAddressProblem(listing, change) is { } problem)
            done($"ERR {problem}");
        else
            gateway.KeyValue.Tell(new ChangeMembers(change, OnVerdict), ActorRefs.NoSender);

        void OnVerdict(string? refusal) => done(refusal is null ? null : $"TRYAGAIN {refusal}");
    }

    /// <summary>With FORCE, the claims of other stores are overruled, and a store that has yielded to one serves again (R15).</summary>
    private static void Init(GatewayContext gateway, RequestArguments arguments, Action<string?> done)
    {
        var isForced = arguments.Count == 3 && arguments.Is(2, "FORCE"u8);
        if (arguments.Count > 2 && !isForced)
            done("ERR syntax error");
        else if (gateway.View.Status.Stage == StoreStage.Loading)
            done(StatusErrors.For(ReplyStatus.Loading));
        else if (gateway.View.Status.Stage != StoreStage.Initialized && gateway.Settings.BootstrapProblem is { } problem)
            done($"ERR {problem}");
        else
            gateway.KeyValue.Tell(new InitStore(isForced, refusal => done(refusal is null ? null : $"ERR {refusal}")), ActorRefs.NoSender);
    }

    /// <summary>The roster is empty while the cluster has the servers with which it was configured.</summary>
    private static void WriteRoster(CommandContext context, RequestArguments arguments)
    {
        var replies = context.Replies;
        var settings = context.Settings.SharedSettings;
        if (context.View.Status is not { Mode: StoreMode.Voter, Stage: not StoreStage.Yielded, Roster: { } roster } status)
        {
            replies.Error("LOADING this server has not loaded the cluster's data yet");
            return;
        }

        replies.Map(3 + settings.Length);
        replies.Field("cluster", status.ClusterId.ToString());
        replies.Field("roster", roster.IsLogged ? BoundedText.Base64(RosterCodec.Encode(roster), BoundedText.BytesMax) : "");
        replies.Field("running", string.Join(',', RunningOrdinals(status).Select(roster.IdOf)));
        foreach (var (name, value) in settings)
            replies.Field(name, value);
    }

    /// <summary>This server, and the members with data that the leader knows to be up.</summary>
    private static IEnumerable<ReplicaId> RunningOrdinals(ReplicaStatus status) => status.Peers
        .Where(static peer => peer.Condition is not (PeerCondition.Unreachable or PeerCondition.Uninitialized))
        .Select(static peer => peer.Id).Union([status.Id]);

    private static MemberListing? ReadListing(GatewayContext gateway) =>
        gateway.View.Status is { Roster: { } roster } status
            ? MemberListing.Of(roster, status) with { Join = gateway.Settings.Join }
            : null;
}
