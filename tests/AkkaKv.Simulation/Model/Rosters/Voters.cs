using System.Numerics;

namespace AkkaKv.Simulation.Model;

/// <summary>The two sets of voters of a roster. Each set of servers has one bit for each server.</summary>
/// <param name="Bits">The old voters in the low four bits, and the new voters in the next four.</param>
internal readonly record struct Voters(int Bits)
{
    public Voters(int old, int @new)
        : this(old | (@new << 4))
    {
    }

    public int Old => Bits & 0xF;

    public int New => Bits >> 4;

    public int All => Old | New;

    public bool IsJoint => Old != New;

    /// <summary>Returns whether there are as many servers as a majority of a set, whether or not they belong to it.</summary>
    public static bool AreEnough(int servers, int set) => 2 * BitOperations.PopCount((uint)servers) > BitOperations.PopCount((uint)set);

    /// <summary>M1: returns whether the servers include a majority of both sets.</summary>
    public bool HaveMajority(int servers) => AreEnough(servers & Old, Old) && AreEnough(servers & New, New);

    public override string ToString() =>
        IsJoint ? $"voters {{{ModelStep.Ordinals(Old)}}} and {{{ModelStep.Ordinals(New)}}}" : $"voters {{{ModelStep.Ordinals(Old)}}}";
}
