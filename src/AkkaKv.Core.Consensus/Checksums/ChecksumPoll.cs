using System.Collections.Immutable;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// The leader's side of rule R25: asks all replicas for their checksum at one committed index, and publishes the value that a majority
/// reports. The leader only counts. Its own replica has one vote, and each replica judges itself by the published value.
/// </summary>
internal sealed class ChecksumPoll(ConsensusSettings settings, ProtocolRules rules, Roster roster)
{
    private readonly StateChecksum?[] _votes = new StateChecksum?[Limits.ReplicasMax];
    private readonly ChecksumReport?[] _reports = new ChecksumReport?[Limits.ReplicasMax];
    private readonly ulong[] _sequences = new ulong[Limits.ReplicasMax];
    private LogIndex _probe;
    private Instant _closesAt = Instant.LongAgo;
    private ChecksumSample? _agreed;
    private bool _isDisputed;

    /// <summary>A replica has no checksum for the probed index, because it started or installed a snapshot after it.</summary>
    private bool _isProbeTooOld;

    /// <summary>Since when the leader's own replica is diverged with no repair in progress; otherwise null.</summary>
    public Instant? OwnDivergedSince { get; private set; }

    public bool IsDiverged(ReplicaId replica) => _reports[replica.Ordinal] is { Divergence: not Divergence.None };

    /// <summary>Records a replica's reply to a heartbeat.</summary>
    /// <param name="from">The replica.</param>
    /// <param name="sequence">The heartbeat's sequence number. A reply that was overtaken by a later one is ignored.</param>
    /// <param name="report">Null from a build that has no checksums.</param>
    /// <param name="now">The current time.</param>
    public void OnReport(ReplicaId from, ulong sequence, ChecksumReport? report, Instant now)
    {
        if (sequence < _sequences[from.Ordinal]) return;
        (_sequences[from.Ordinal], _reports[from.Ordinal]) = (sequence, report);
        if (report?.Sample is { } sample && sample.Index == _probe && roster.Voters.Contains(from))
            _votes[from.Ordinal] = sample.Checksum;
        _isProbeTooOld |= report?.Sample?.Index > _probe && roster.Voters.Contains(from);
        if (from == settings.Self) OwnDivergedSince = report?.Divergence == Divergence.Detected ? OwnDivergedSince ?? now : null;
    }

    /// <summary>
    /// Returns the content of the next heartbeat. The probed index stays the same until a majority agrees or the time is up, so that
    /// replicas that apply late can still vote.
    /// </summary>
    public ChecksumRound NextRound(LogIndex commit, Instant now)
    {
        var majority = FindMajority();
        var isTimedOut = _closesAt <= now;
        if (majority is { } checksum) (_agreed, _isDisputed) = (new ChecksumSample(_probe, checksum), false);
        else if (isTimedOut) _isDisputed |= _votes.OfType<StateChecksum>().Distinct().Count() > 1;

        if (majority is not null || isTimedOut || _isProbeTooOld)
        {
            Array.Clear(_votes);
            _probe = commit;
            _closesAt = now + settings.TakeoverTimeout;
            _isProbeTooOld = false;
        }

        // A voter that has not reported may run another build. The other members do not influence the verdict.
        var members = roster.Members.Select(static member => member.Ordinal);
        var isSameBuild = members.All(member =>
            _reports[member.Ordinal] is { } report ? report.Build == settings.Build : !roster.Voters.Contains(member));
        ImmutableArray<ReplicaId> diverged = [.. members.Where(IsDiverged)];
        return new ChecksumRound(_probe, _agreed, _isDisputed, isSameBuild, diverged);
    }

    /// <summary>A copy counts only if all voters agree. Otherwise a wrong state and its copy could outvote the correct state.</summary>
    private StateChecksum? FindMajority()
    {
        foreach (var voter in roster.Voters)
        {
            if (_votes[voter.Ordinal] is not { } vote) continue;
            var (agreeing, independent) = (ReplicaSet.Empty, ReplicaSet.Empty);
            foreach (var other in roster.Voters)
            {
                if (_votes[other.Ordinal] != vote) continue;
                agreeing = agreeing.With(other);
                if (_reports[other.Ordinal] is { IsCopy: false }) independent = independent.With(other);
            }

            if (agreeing == roster.Voters || rules.IsChecksumAgreed(independent, roster.Quorum)) return vote;
        }

        return null;
    }
}
