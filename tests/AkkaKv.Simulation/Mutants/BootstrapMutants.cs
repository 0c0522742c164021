using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Simulation.Mutants;

/// <summary>The rules for empty servers (R15, M9), each broken on its own.</summary>
internal static class BootstrapMutants
{
    public static IEnumerable<Mutant> All =>
    [
        With("an empty server bootstraps without listening", new Rules { SkipsListening = true }),
        With("an empty server bootstraps despite a claim", new Rules { IgnoresClaims = true }),
        With("matching ordinals hide a claim", new Rules { IgnoresAcceptedStreams = true }),
        With("bootstrap = off is ignored", new Rules { NeedsNoInit = true }),
        With("a server bootstraps after discarding its data", new Rules { ForgetsDiscardedData = true }),
        With("the permission of init lingers", new Rules { StaysPermitted = true }),
        With("a second store never yields", new Rules { Yielding = static (_, _) => false }),
        With("a store yields to a typing error", new Rules { Yielding = static (origin, _) => !origin.IsConfirmed }),
        With("a restart forgets which members have run", new Rules { ForgetsProof = true }),
        With("a moved member is proven at once", new Rules { TrustsAnyReport = true }),
        With("a store yields to an old roster", new Rules { TrustsAnyRoster = true }),
        With("a confirmed store yields", new Rules { Yielding = static (_, claim) => claim.IsProven }),
        With("a server is seeded before it knows the roster", new Rules { AcceptsAnySnapshot = true }),
    ];

    private static Mutant With(string name, StoreRules rules) => new(name) { Rules = (_, _) => rules };

    private sealed class Rules : StoreRules
    {
        public bool SkipsListening { get; init; }

        public bool IgnoresClaims { get; init; }

        public bool IgnoresAcceptedStreams { get; init; }

        public bool ForgetsProof { get; init; }

        public bool TrustsAnyReport { get; init; }

        public bool TrustsAnyRoster { get; init; }

        public bool NeedsNoInit { get; init; }

        public bool ForgetsDiscardedData { get; init; }

        public bool StaysPermitted { get; init; }

        public bool AcceptsAnySnapshot { get; init; }

        public Func<StoreOrigin, Claim, bool>? Yielding { get; init; }

        public override bool HeedsAcceptedStreams => !IgnoresAcceptedStreams;

        public override bool RemembersDiscardedData => !ForgetsDiscardedData;

        public override bool RemembersProof => !ForgetsProof;

        public override bool TrustsReport(Instant now, Instant countsFrom) => TrustsAnyReport || base.TrustsReport(now, countsFrom);

        public override bool TrustsRoster(Instant now, Instant trustedFrom) => TrustsAnyRoster || base.TrustsRoster(now, trustedFrom);

        public override bool HasListened(Instant now, Instant listensUntil) => SkipsListening || base.HasListened(now, listensUntil);

        public override bool PreventsBootstrap(Claim? claim) => !IgnoresClaims && base.PreventsBootstrap(claim);

        public override bool BootstrapsWithoutInit(BootstrapMode mode) => NeedsNoInit || base.BootstrapsWithoutInit(mode);

        public override bool IsPermitted(Instant now, Instant permittedUntil) =>
            (StaysPermitted && permittedUntil != Instant.LongAgo) || base.IsPermitted(now, permittedUntil);

        public override bool AcceptsSnapshot(bool lacksRoster) => AcceptsAnySnapshot || base.AcceptsSnapshot(lacksRoster);

        public override bool Yields(StoreOrigin origin, Claim claim) => Yielding?.Invoke(origin, claim) ?? base.Yields(origin, claim);
    }
}
