using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Decides when the limits of a store gain and lose tiering (rule R38). They gain it once every member has it, and keep it until the data
/// fits into every member's memory. Otherwise one server without the setting would have a cache evict most of its keys.
/// </summary>
internal static class TieringSwitch
{
    /// <summary>The data of a full store passes its limit all the time, but not by the limit divided by this number.</summary>
    private const int ToleranceDivisor = 16;

    /// <summary>Returns the limits that the state should have.</summary>
    /// <param name="servers">The smallest limits of the servers that are known.</param>
    /// <param name="coversAll">True if those are all members.</param>
    public static ServerLimits Choose(KeyValueState state, ServerLimits servers, bool coversAll)
    {
        if (servers.IsTiered) return coversAll || state.IsTiered ? servers : servers with { DataMax = 0 };
        return state.MemoryLimits is { Servers.IsTiered: true } logged && !Fits(state.MemoryBytes, state, servers, out _)
            ? logged.Servers
            : servers;
    }

    /// <summary>Stops a server without tiering if the store keeps it, because nothing then limits the data to its memory.</summary>
    /// <param name="servers">As for <see cref="Choose"/>, including this server.</param>
    /// <param name="leadersBytes">The size of the data at the leader's server. This server may be behind, or still loading.</param>
    /// <exception cref="TieringRequiredException">The data does not fit.</exception>
    public static void RequireFit(KeyValueState state, ServerLimits servers, long leadersBytes)
    {
        if (state.IsTiered && !Fits(leadersBytes, state, servers, out var max)) throw new TieringRequiredException(leadersBytes, max);
    }

    /// <summary>Returns true if servers without tiering can take over this much data of a state that has it.</summary>
    /// <param name="max">The limit that the data would have.</param>
    public static bool Fits(long bytes, KeyValueState state, ServerLimits servers, out long max)
    {
        var use = new MemoryUse(state, state.MemoryLimits!.Value with { Servers = servers });
        max = MemoryFigures.SmallerMax(use.Max, servers.Heap.DataBytes);
        return bytes <= max + (max / ToleranceDivisor);
    }
}

/// <summary>A server without tiering belongs to a store whose data fits only with it. The host ends the process.</summary>
internal sealed class TieringRequiredException(long bytes, long max) : Exception(
    $"Without tiering, the data of this cluster needs at least {(bytes >> 20) + 1} MiB of memory, but max-memory and the heap of its "
    + $"smallest server allow {max >> 20} MiB. Start this server with tiering = on");
