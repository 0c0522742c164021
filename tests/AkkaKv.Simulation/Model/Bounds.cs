using System.Collections.Immutable;

namespace AkkaKv.Simulation.Model;

/// <summary>The bounds of a search. Delays, duplicates, message loss, reordering and the number of ticks are unbounded.</summary>
internal sealed record Bounds
{
    /// <summary>The variant of the protocol to search.</summary>
    public ModelMutant Mutant { get; init; }

    /// <summary>The number of replicas, N.</summary>
    public int Replicas { get; init; } = 3;

    /// <summary>The server of each leader instance, in the order of epochs (not of time). By symmetry the first is 0.</summary>
    public ImmutableArray<int> Owners { get; init; } = [0, 1];

    /// <summary>The number of heartbeats of each leader instance, at most 7.</summary>
    public ImmutableArray<int> Heartbeats { get; init; } = [3, 1];

    /// <summary>The total number of client writes.</summary>
    public int Writes { get; init; } = 1;

    /// <summary>The number of crashes, each followed by a restart.</summary>
    public int Restarts { get; init; }

    /// <summary>The number of lost disks.</summary>
    public int Losses { get; init; }

    /// <summary>The number of leases that leaders revoke.</summary>
    public int Revokes { get; init; }

    /// <summary>The number of reads through the leader that would be stale if they were confirmed.</summary>
    public int Reads { get; init; }

    /// <summary>The lease duration in ticks. D equals W, because the model has no clock drift.</summary>
    public int Lease { get; init; } = 2;

    /// <summary>Option R: lease holders need only have received an entry, a majority must have it on disk.</summary>
    public bool CountReceived { get; init; }

    /// <summary>
    /// Whether the first leader is established in the initial state: all replicas have promised, and its barrier is committed.
    /// </summary>
    public bool Established { get; init; }

    /// <summary>Whether to distinguish equivalent states. This is slow, and serves to check the normalization.</summary>
    public bool Verbatim { get; init; }

    public int Epochs => Owners.Length;

    /// <summary>Whether leases exist. Without heartbeats there are none, so the model needs no clock.</summary>
    public bool HasLeases => Heartbeats.Any(count => count > 0);

    public int Majority => (Replicas / 2) + 1;

    /// <summary>Whether an entry can be in a log and not yet on disk.</summary>
    public bool SyncsLate => CountReceived || Mutant == ModelMutant.AckBeforeSync;

    /// <exception cref="ArgumentException">A bound exceeds what a state can represent.</exception>
    public void Validate()
    {
        if (Replicas is < 1 or > 5) throw new ArgumentException("The number of replicas must be 1 to 5.");
        if (Epochs is < 1 or > 7) throw new ArgumentException("The number of leaders must be 1 to 7.");
        if (Owners.Any(owner => owner < 0 || owner >= Replicas))
            throw new ArgumentException("Each owner must be the ordinal of a replica.");
        if (Heartbeats.Length != Epochs) throw new ArgumentException("Specify one heartbeat count per leader.");
        if (Heartbeats.Any(count => count is < 0 or > 7)) throw new ArgumentException("Each heartbeat count must be 0 to 7.");
        if (Writes < 0 || PackedLog.LengthMax < Epochs + Writes)
            throw new ArgumentException($"Leaders plus writes must not exceed {PackedLog.LengthMax}.");
        if (Lease is < 1 or > 6) throw new ArgumentException("The lease must be 1 to 6 ticks.");
        if (Losses > Replicas - Majority) throw new ArgumentException("At most a minority of the disks may be lost.");
    }

    public override string ToString() =>
        $"mutant {(int)Mutant} {Mutant}: {Replicas} replicas, leaders on {string.Join(',', Owners)}, "
        + $"heartbeats {string.Join('+', Heartbeats)}, "
        + $"writes {Writes}, restarts {Restarts}, lost disks {Losses}, revokes {Revokes}, reads {Reads}, lease {Lease} ticks"
        + (CountReceived ? ", received counts" : "") + (Established ? ", first leader established" : "") + (Verbatim ? ", verbatim" : "");
}
