using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Sends a <see cref="Claim"/> to each member that does not answer the leader (R15). Such a member may have bootstrapped another store with
/// the same ordinals. It then accepts the stream, but replies to its own peers, so the sender sees neither a refusal nor an answer.
/// A server that has yielded forwards the claim that it received instead, because the original sender may not reach its peers.
/// </summary>
internal sealed class MemberClaims(ConsensusSettings settings, Ready ready, Acceptor acceptor, RosterView rosters, BootstrapGuard guard)
{
    private Instant _nextAt = Instant.LongAgo;

    /// <param name="peers">The leader's last report; empty while no leader is known.</param>
    /// <param name="proven">See <see cref="ProvenMembers.Claimable"/>.</param>
    /// <param name="asOf">The time at which both were current.</param>
    public void Send(ImmutableArray<PeerStatus> peers, ReplicaSet proven, Instant asOf)
    {
        if (settings.ClaimInterval is not { } interval || asOf < _nextAt) return;
        if (acceptor.Mode != StoreMode.Voter || !acceptor.IsSettled) return;
        _nextAt = asOf + interval;
        var configuration = settings.ConfigurationOf(rosters.Newest);
        if (guard.YieldedTo is { } claim)
        {
            var passed = new Message.ClaimMember(
                Epoch.None, claim.NamesMember ? claim.Claimant : "", claim.Cluster, IsProven: true, configuration, IsConfirmed: true);
            foreach (var peer in rosters.Newest.Ordinals.Without(settings.Self)) ready.ToReplica(peer, passed);
            return;
        }

        foreach (var ordinal in rosters.Newest.Ordinals.Without(settings.Self) - Answering(peers))
        {
            var isProven = proven.Contains(ordinal);
            ready.ToReplica(ordinal, new Message.ClaimMember(
                Epoch.None, settings.ClientAddress, acceptor.Cluster, isProven, configuration, guard.IsConfirmed));
        }
    }

    private static ReplicaSet Answering(ImmutableArray<PeerStatus> peers) =>
        ReplicaSet.Of(peers.Where(static peer => peer.Reachable).Select(static peer => peer.Id));
}
