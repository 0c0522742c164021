using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors;

/// <summary>Connects the handshake of a refused stream with this server's replica (rule R15).</summary>
/// <param name="readStatus">Returns the replica's status.</param>
/// <param name="addresses">The addresses that the streams use.</param>
/// <param name="deliver">Passes another store's claim to the replica.</param>
internal sealed class StreamClaims(Func<ReplicaStatus> readStatus, PeerAddresses addresses, Action<Claim> deliver)
{
    /// <summary>This server's cluster; none while it has no data, or is loading it.</summary>
    public ClusterId Cluster => readStatus() is { Mode: StoreMode.Voter } status ? status.ClusterId : ClusterId.None;

    public void OnReceived(Claim claim) => deliver(claim);

    /// <summary>Returns what to tell the process that has refused the stream to a peer.</summary>
    public byte[] ClaimOn(ReplicaId peer)
    {
        var status = readStatus();
        if (status.Stage != StoreStage.Initialized || addresses.Roster.Find(peer) is null || addresses[status.Id] is not { } self)
            return ClaimFormat.NoClaim;
        return ClaimFormat.Encode(ClaimKind.Member, Cluster, status.ProvenMembers.Contains(peer), (self.Host, self.ClientPort));
    }

    /// <summary>Explains why a peer has refused this server, and what to do; null if the two are in the same cluster, or in none.</summary>
    /// <param name="theirs">The cluster that the peer has named in its refusal.</param>
    public string? ExplainRefusal(ClusterId theirs) => Cluster switch
    {
        var own when own == theirs => null,
        _ when theirs == ClusterId.None => "is loading its data, or has none and must be started with --join",
        var own when own == ClusterId.None =>
            $"belongs to cluster {theirs}, which does not know this server (add it with `akkakv member add`, and start it with --join)",
        var own => $"belongs to cluster {theirs}, not to this server's cluster {own} (one of the two was recovered, or has bootstrapped "
            + "on an empty directory)",
    };
}
