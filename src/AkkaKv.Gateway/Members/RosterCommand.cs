using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Members;

/// <summary>MEMBER ROSTER, with which a joining server learns the cluster's servers.</summary>
internal static class RosterCommand
{
    private const CommandFlags Flags = CommandFlags.Admin | CommandFlags.NoScript | CommandFlags.NoMulti;

    public static readonly LocalCommand[] Commands =
    [
        new("server", "MEMBER|ROSTER", "Returns what a server needs to join: the cluster id, the encoded roster and the shared settings.",
            Flags, WriteRoster),
    ];

    /// <summary>The roster is empty while the cluster has the servers with which it was configured.</summary>
    private static void WriteRoster(CommandContext context, RequestArguments arguments)
    {
        var (replies, settings) = (context.Replies, context.Gateway.Settings.SharedSettings);
        if (context.Gateway.View.Status is not { Mode: StoreMode.Voter, Stage: not StoreStage.Yielded, Roster: { } roster } status)
        {
            replies.Error("LOADING this server has not loaded the cluster's data yet");
            return;
        }

        replies.Map(3 + settings.Length);
        replies.Bulk("cluster"u8);
        replies.Bulk(status.ClusterId.ToString());
        replies.Bulk("roster"u8);
        replies.Bulk(roster.IsLogged ? Convert.ToBase64String(RosterCodec.Encode(roster)) : "");
        replies.Bulk("running"u8);
        replies.Bulk(string.Join(',', RunningSlots(status).Select(roster.IdOf)));
        foreach (var (name, value) in settings)
        {
            replies.Bulk(name);
            replies.Bulk(value);
        }
    }

    /// <summary>This server, and the members with data that the leader knows to be up.</summary>
    private static IEnumerable<ReplicaId> RunningSlots(ReplicaStatus status) => status.Peers
        .Where(static peer => peer.Condition is not (PeerCondition.Unreachable or PeerCondition.Uninitialized))
        .Select(static peer => peer.Id).Union([status.Id]);
}
