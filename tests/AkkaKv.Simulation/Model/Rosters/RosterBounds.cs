using System.Collections.Immutable;

namespace AkkaKv.Simulation.Model;

/// <summary>The bounds of a search of <see cref="RosterModel"/>. A set of servers is written as digits, such as "013".</summary>
internal sealed record RosterBounds
{
    /// <summary>The variant of the protocol to search.</summary>
    public RosterMutant Mutant { get; init; }

    /// <summary>The number of epochs. Initially, server 0 has committed the first one, and all servers have its barrier.</summary>
    public int Epochs { get; init; } = 4;

    /// <summary>The voters of the first epoch.</summary>
    public string FirstVoters { get; init; } = "012";

    /// <summary>The sets of voters that a change may lead to, separated by commas; null for all.</summary>
    public string? Targets { get; init; }

    /// <summary>The server that leads each of the first epochs. Any voter may lead the others.</summary>
    public ImmutableArray<int> Owners { get; init; } = [0];

    /// <summary>The number of first epochs that commit before the next one begins.</summary>
    public int Settled { get; init; } = 1;

    /// <summary>Returns the set with one bit for each server.</summary>
    /// <exception cref="ArgumentException">The set is empty, or names an unknown server.</exception>
    public static int ParseSet(string digits) =>
        digits.Length > 0 && digits.All(static digit => digit - '0' is >= 0 and < RosterState.ServerCount)
            ? digits.Aggregate(0, static (set, digit) => set | (1 << (digit - '0')))
            : throw new ArgumentException($"'{digits}' is not a set of the servers 0 to {RosterState.ServerCount - 1}.");

    /// <exception cref="ArgumentException">A bound exceeds what a state can represent.</exception>
    public void Validate()
    {
        if (Epochs is < 1 or > RosterState.EpochsMax) throw new ArgumentException($"Epochs must be 1 to {RosterState.EpochsMax}.");
        if (Owners is not [0, ..] || (ParseSet(FirstVoters) & 1) == 0) throw new ArgumentException("Server 0 must lead the first epoch.");
        if (Owners.Any(static owner => owner is < 0 or >= RosterState.ServerCount)) throw new ArgumentException("An owner is no server.");
    }

    public override string ToString() =>
        $"mutant {(int)Mutant} {Mutant}: {Epochs} epochs, voters {FirstVoters}, targets {Targets ?? "all"}, "
        + $"leaders on {string.Join(',', Owners)}{(Owners.Length < Epochs ? ", then any" : "")}, {Settled} settled";
}
