using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Gateway.Health;

/// <summary>Names the sick servers that one server knows of, each with the cause and with advice.</summary>
internal static class Diagnosis
{
    /// <summary>The condition of a server with a stuck thread. Only the server itself can observe it.</summary>
    public const string Stuck = "stuck";

    /// <summary>While a majority has space, a full server takes no entries, and so no deletions either.</summary>
    public const string DiskFullAdvice = "Remove other programs' files from its disk, or add disk space. It then resumes by itself.";

    /// <summary>The shortest stall that is a problem. Shorter ones occur on a healthy machine under load.</summary>
    private static readonly TimeSpan StallMin = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns at most one problem for each server. The server's own observations come first and override the leader's report on it: they
    /// are more precise, and available without a leader.
    /// </summary>
    /// <param name="status">The status of this server's replica.</param>
    /// <param name="stall">The longest stall of this server.</param>
    /// <param name="idOf">Returns a replica's id; 0 if the committed roster does not have it yet.</param>
    public static IEnumerable<ServerProblem> Of(ReplicaStatus status, Stall stall, Func<ReplicaId, int> idOf)
    {
        var own = OfSelf(idOf(status.Id), status, stall);
        if (own is not null)
            yield return own;
        foreach (var peer in status.Peers)
        {
            // A server that has been dismissed is expected to stop.
            var isMember = idOf(peer.Id) != 0 && status.Roster?.Dismissed.Contains(peer.Id) != true;
            if (isMember && peer.Condition != PeerCondition.Healthy && (own is null || peer.Id != status.Id))
                yield return OfPeer(idOf(peer.Id), peer, status.RoleOf(peer.Id), status.LagOf(peer));
        }
    }

    private static ServerProblem? OfSelf(int id, ReplicaStatus status, Stall stall)
    {
        if (status.LostFiles is { } lost)
            return new(id, ServerFacts.NameOf(ServerState.FilesLost), lost.Cause, lost.Advice);
        if (status.Blockage is { } blockage)
            return new(id, Stuck, blockage.Cause, blockage.Advice);
        if (stall.Duration < StallMin)
            return status.Room <= DiskRoom.Short ? DiskFull(id) : null;
        return stall.Of == WatchedThread.LogWriter
            ? DiskStalled(id, stall.Duration)
            : new(id, Stuck, Liveness.Describe(stall), "Check its machine for swapping and CPU limits. If it stays stuck, restart it.");
    }

    private static ServerProblem OfPeer(int id, PeerStatus peer, RosterRole role, long lag)
    {
        var name = peer.Condition.ToName();
        return peer.Condition switch
        {
            PeerCondition.DiskStalled => DiskStalled(id, peer.DiskWait),
            PeerCondition.DiskFull => DiskFull(id),
            PeerCondition.CutOff => new(
                id, name, "it is running, but does not answer the leader",
                "Check the network and the firewall between it and the leader, for the stream port in both directions."),
            PeerCondition.Slow => new(
                id, name,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"it is slow and has lost its read lease (it acknowledges a write in {peer.AckTime.TotalMilliseconds:0.0} ms)"),
                "Check its fsync latency, its CPU load and its distance from the leader. Its reads go through the leader meanwhile."),
            PeerCondition.CatchingUp => new(
                id, name, $"it is catching up and is {lag} entries behind",
                "Wait. If the lag does not shrink, check its disk and network."),
            PeerCondition.Unreachable when role == RosterRole.Learner => new(
                id, name, "it has been added, but does not answer the leader yet",
                "Start it with `serve --join`, or cancel the change with `member remove`."),
            PeerCondition.Uninitialized when role is RosterRole.Learner or RosterRole.ReadReplica => new(
                id, name, "it is copying the data", "Wait. If this lasts, check its log, its disk and its network."),
            PeerCondition.Uninitialized => new(
                id, name, "its data directory was empty, and it does not vote until it has copied the data",
                "If it had data, check that its volume is mounted. It is refilled only while all other voters run, so start any that is "
                + "down, or remove it with `member remove`."),
            _ => new(
                id, name, "no other server receives messages from it",
                "It is stopped, frozen or isolated. Start it, or check its log, its machine and its stream port."),
        };
    }

    private static ServerProblem DiskStalled(int id, TimeSpan wait) => new(
        id, PeerCondition.DiskStalled.ToName(), Liveness.Describe(new Stall(WatchedThread.LogWriter, wait)),
        "Check its disk and the kernel log. If the disk has failed, replace it and start the server with an empty data directory.");

    private static ServerProblem DiskFull(int id) =>
        new(id, PeerCondition.DiskFull.ToName(), "its disk is full", DiskFullAdvice);
}
