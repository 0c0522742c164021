using AkkaKv.Core.Replication;

namespace AkkaKv.Core.State;

/// <summary>Measures what an eviction policy cannot evict (rule R23). These formulas are part of the replicated state machine.</summary>
internal static class UnevictableData
{
    /// <summary>
    /// A database's table counts only if it has no key to evict, because it shrinks with the keys. So does derived state.
    /// </summary>
    /// <param name="localBytes">See <see cref="MemoryLimits.LocalBytes"/>.</param>
    public static long BytesOf(KeyValueState state, EvictionPolicy policy, long localBytes)
    {
        var (bytes, features) = (state.UserBytes, state.Features);
        for (var database = 0; database <= Databases.SystemDatabase; database++)
        {
            if (state.TableOf(database) is not { Count: > 0 } table) continue;
            var (all, expiries) = (table.Memory.At(features), table.Expiries);
            var own = database == Databases.SystemDatabase || table.EvictableCount(policy) == 0
                ? all
                : (expiries.LockMemory + (policy.IsVolatile() ? table.ItemMemory - expiries.Memory : default)).At(features);
            bytes += own + (database == 0 && localBytes > 0 ? (long)((Int128)localBytes * own / all) : 0);
        }

        return bytes;
    }

    /// <summary>Returns the part of that which can be cold.</summary>
    public static long OffloadableBytesOf(KeyValueState state, EvictionPolicy policy)
    {
        var bytes = 0L;
        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            if (state.TableOf(database) is not { Expiries: var expiries } table) continue;
            bytes += expiries.LockOffloadableBytes + (policy.IsVolatile() ? table.Files.OffloadableBytes - expiries.OffloadableBytes : 0);
        }

        return bytes;
    }
}
