using System.Runtime.CompilerServices;
using System.Text;
using AkkaKv.Core.Replication;
using AkkaKv.Resp;

namespace AkkaKv.Core.State;

/// <summary>
/// All that decides, beside the data and CONFIG SET, whether a command may use memory (rule R23). The leader's server logs it, so that no
/// replica consults its own configuration, heap or derived state while it applies an entry.
/// </summary>
/// <param name="Servers">The smallest limits of all servers.</param>
/// <param name="Policy">The eviction policy of the leader's server.</param>
/// <param name="LagBytes">How far the data of a cache may exceed its limit before writes wait for eviction.</param>
/// <param name="FormerMax">
/// The limit before it was lowered, which falls to the new one as keys are evicted. Writes continue meanwhile, because its excess over
/// <see cref="MemoryUse.UnweightedAlwaysResidentMax"/> is added to the lag.
/// </param>
/// <param name="LocalBytes">The memory that only the leader's server has measured: its derived state and unused slabs.</param>
internal readonly record struct MemoryLimits(ServerLimits Servers, EvictionPolicy Policy, long LagBytes, long FormerMax, long LocalBytes)
{
    /// <summary>Returns the form in which the log and snapshots store the limits: nine numbers with commas, or ten with tiering.</summary>
    public byte[] Encode()
    {
        var (max, weightedMax, weightedMin, (data, command), dataMax) = Servers;
        var text = string.Join(',', max, weightedMax, weightedMin, data, command, (int)Policy, LagBytes, FormerMax, LocalBytes);
        return Encoding.ASCII.GetBytes(Servers.IsTiered ? string.Join(',', text, dataMax) : text);
    }

    /// <summary>Returns null if the bytes are malformed.</summary>
    public static MemoryLimits? Decode(ReadOnlySpan<byte> bytes)
    {
        var figures = new List<long>();
        foreach (var range in bytes.Split((byte)','))
        {
            if (!RespNumber.TryParse(bytes[range], out var figure) || figure is < 0 or > ServerLimits.FigureMax) return null;
            figures.Add(figure);
        }

        var dataMax = figures.Count == 10 ? figures[^1] : 0;
        if (dataMax > 0) figures.RemoveAt(figures.Count - 1);
        return figures is [var max, var weightedMax, var weightedMin, var data, var command, var policy, var lag, var former, var index]
            && new ServerLimits(max, weightedMax, weightedMin, new HeapLimit(data, command), dataMax) is { IsValid: true } servers
            && policy < EvictionPolicies.Names.Length
            ? new MemoryLimits(servers, (EvictionPolicy)policy, lag, former, index)
            : null;
    }
}

/// <summary>Holds the logged limits. They need no rollback, because only a server's own command changes them.</summary>
internal sealed class MemoryLimitsPart() : ValuePart<StrongBox<MemoryLimits>>(SnapshotBlock.MemoryLimits, "memory limits", undoLog: null)
{
    protected override byte[] Encode(StrongBox<MemoryLimits> value, Features features) => value.Value.Encode();

    protected override StrongBox<MemoryLimits>? Decode(ReadOnlySpan<byte> bytes, Features features) =>
        features.HasMemoryLimits && MemoryLimits.Decode(bytes) is { } limits ? new(limits) : null;
}
