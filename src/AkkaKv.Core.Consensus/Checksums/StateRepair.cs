using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Tracks a diverged replica from detection until it serves again (rule R25), and decides when to request a snapshot and from which peer.
/// </summary>
/// <remarks>
/// While it waits for a snapshot the replica applies nothing. Any snapshot after its applied index is then newer than all snapshots of the
/// wrong state, so it supersedes them on disk.
/// </remarks>
internal sealed class StateRepair(ConsensusSettings settings)
{
    /// <summary>The log on disk grows while nothing is applied. Beyond this many bytes the attempt ends, and applying resumes.</summary>
    internal const long BacklogBytesMax = 256 * 1024 * 1024;

    /// <summary>A peer that sends nothing for this long is replaced by the next. A late snapshot from it is still accepted.</summary>
    internal static readonly TimeSpan SourceTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The pause between attempts doubles up to this, because each costs a peer a snapshot and the fault may recur.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(10);

    private Phase _phase;
    private TimeSpan _pause = settings.TakeoverTimeout;
    private Instant _notBefore = Instant.LongAgo;
    private Instant _requestedAt = Instant.LongAgo;
    private Instant _progressAt;
    private int _source;

    /// <summary>
    /// False if the state has only lost a value to damage. No server is then suspected, so the repair needs no more than catching up does,
    /// and waits for no server that is down.
    /// </summary>
    private bool _hasMismatch;
    private (LogIndex Index, long Ticket) _replacement;

    private enum Phase
    {
        Healthy,
        Waiting,
        Fetching,
        Confirming,
    }

    public Divergence Divergence => _phase switch
    {
        Phase.Healthy => Divergence.None,
        Phase.Waiting => Divergence.Detected,
        _ => Divergence.Repairing,
    };

    /// <summary>Whether the replica's state must not be served.</summary>
    public bool IsDiverged => _phase != Phase.Healthy;

    /// <summary>Whether the replica is waiting for a snapshot, and applies nothing.</summary>
    public bool IsFetching => _phase == Phase.Fetching;

    /// <summary>Whether the repair takes its snapshot from a majority that has agreed on a checksum.</summary>
    public bool IsVerified => IsDiverged && _hasMismatch;

    /// <summary>Notes that the current state is wrong.</summary>
    /// <param name="isDamage">True if it has lost a value, and its checksum has not differed.</param>
    /// <returns>False if that was already known.</returns>
    public bool OnMismatch(bool isDamage = false)
    {
        _hasMismatch = IsVerified || !isDamage;
        if (_phase is Phase.Waiting or Phase.Fetching) return false;
        _phase = Phase.Waiting;
        return true;
    }

    /// <summary>Starts, continues or abandons an attempt. It is called for every heartbeat.</summary>
    /// <param name="round">The heartbeat's checksum round.</param>
    /// <param name="peers">The heartbeat's list of replicas.</param>
    /// <param name="backlogBytes">The size of the entries that are not applied.</param>
    /// <param name="now">The current time.</param>
    /// <returns>The peer to request a snapshot from now; null for none.</returns>
    public ReplicaId? Advance(ChecksumRound round, ImmutableArray<PeerStatus> peers, long backlogBytes, Instant now)
    {
        if (_phase is not (Phase.Waiting or Phase.Fetching)) return null;
        var sources = peers.RemoveAll(peer => peer.Id == settings.Self || !peer.Reachable || round.Diverged.Contains(peer.Id));
        var isAllowed = (round.IsSameBuild || settings.RepairAcrossBuilds || !_hasMismatch) && !round.IsDisputed;
        if (!isAllowed || sources.IsEmpty || backlogBytes > BacklogBytesMax)
        {
            _phase = Phase.Waiting;
            return null;
        }

        if (_phase == Phase.Waiting)
        {
            if (now < _notBefore) return null;
            _phase = Phase.Fetching;
            _progressAt = now;
            _notBefore = now + _pause;
            _pause = _pause * 2 < PauseMax ? _pause * 2 : PauseMax;
        }

        if (_progressAt + SourceTimeout <= now) (_source, _progressAt) = (_source + 1, now);
        if (now < _requestedAt + settings.RetryInterval) return null;
        _requestedAt = now;
        return sources[_source % sources.Length].Id;
    }

    /// <summary>Notes that a chunk of a usable snapshot has arrived.</summary>
    public void OnChunk(Instant now) => _progressAt = now;

    /// <summary>Notes that a peer's snapshot has replaced the state, whether it was requested here or ordered by the leader.</summary>
    /// <param name="index">The last entry in the snapshot.</param>
    /// <param name="ticket">The last record that was handed to the disk with it.</param>
    public void OnReplaced(LogIndex index, long ticket)
    {
        if (IsDiverged) (_phase, _replacement) = (Phase.Confirming, (index, ticket));
    }

    /// <summary>Ends the repair once the majority has confirmed the new state and a restart can no longer load the old one.</summary>
    /// <param name="isConfirmed">True if the new state has matched the majority's checksum.</param>
    /// <param name="snapshot">The last entry in the replica's current snapshot.</param>
    /// <param name="persisted">The last record that is durable.</param>
    /// <returns>True if the repair ends now.</returns>
    public bool TryComplete(bool isConfirmed, LogIndex snapshot, long persisted)
    {
        if (_phase != Phase.Confirming || (_hasMismatch && !isConfirmed)) return false;
        if (snapshot < _replacement.Index || persisted < _replacement.Ticket) return false;
        _phase = Phase.Healthy;
        return true;
    }
}
