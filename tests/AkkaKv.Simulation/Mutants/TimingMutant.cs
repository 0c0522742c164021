using AkkaKv.Core.Replication;

namespace AkkaKv.Simulation.Mutants;

/// <summary>The ways in which a rule for slow or distant servers can be broken. None affects safety.</summary>
internal enum TimingFlaw
{
    ToleratesAnyLateness,
    ToleratesNoLateness,
    IgnoresMajorityTime,
    IgnoresEntrySize,
    ReadmitsLateReplicas,
    ReadmitsDistantReplicas,
    ForgetsLatenessOnReadmission,
    ThrottlesForAnyReplica,
    NeverThrottles,
    IgnoresRoundTrip,
    AlwaysWidensWindow,
}

/// <summary>Protocol rules with one <see cref="TimingFlaw"/>.</summary>
internal sealed class TimingMutant(TimingFlaw flaw) : StoreRules
{
    public override TimeSpan LatenessTolerated(TimeSpan majorityTime, long bytes) => flaw switch
    {
        TimingFlaw.ToleratesAnyLateness => TimeSpan.FromHours(1),
        TimingFlaw.ToleratesNoLateness => TimeSpan.Zero,
        TimingFlaw.IgnoresMajorityTime => base.LatenessTolerated(TimeSpan.Zero, bytes),
        TimingFlaw.IgnoresEntrySize => base.LatenessTolerated(majorityTime, 0),
        _ => base.LatenessTolerated(majorityTime, bytes),
    };

    public override bool KeepsUp(bool wasLate, bool isTooDistant) =>
        base.KeepsUp(wasLate && flaw != TimingFlaw.ReadmitsLateReplicas, isTooDistant && flaw != TimingFlaw.ReadmitsDistantReplicas);

    public override TimeSpan ScoreAfterReadmission(TimeSpan belowLimit) =>
        flaw == TimingFlaw.ForgetsLatenessOnReadmission ? TimeSpan.Zero : base.ScoreAfterReadmission(belowLimit);

    public override bool ThrottlesFor(bool isGaining) =>
        flaw == TimingFlaw.ThrottlesForAnyReplica || (flaw != TimingFlaw.NeverThrottles && base.ThrottlesFor(isGaining));

    public override EntryWindow WindowFor(TimeSpan roundTrip) => base.WindowFor(flaw switch
    {
        TimingFlaw.IgnoresRoundTrip => TimeSpan.Zero,
        TimingFlaw.AlwaysWidensWindow => TimeSpan.FromMilliseconds(30),
        _ => roundTrip,
    });
}
