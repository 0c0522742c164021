using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Search;

/// <summary>The wait of a query for an index that this server is building or updating (rule R34). Used on the loop's thread.</summary>
internal sealed class IndexWait
{
    /// <summary>The longest wait, in milliseconds: about the build of a million documents.</summary>
    private const int MillisecondsMax = 30_000;

    /// <summary>The wait for a build that lacks memory, which eviction may provide.</summary>
    private const int MillisecondsWithoutMemory = 1000;

    private long? _since;

    /// <summary>Returns the error for a query that waits no longer.</summary>
    public static string ErrorFor(KeyValueState state, ReadOnlySpan<byte> name) =>
        LacksMemory(state, name) ? IndexRead.MemoryError(name) : IndexRead.BuildingError(name, "LOADING");

    /// <summary>Returns when to try again; null if the query has waited long enough, or would wait in vain.</summary>
    public long? NextCheck(KeyValueState state, ReadOnlySpan<byte> name, long now)
    {
        var waited = now - (_since ??= now);
        var isHopeless = waited >= MillisecondsMax || (waited >= MillisecondsWithoutMemory && LacksMemory(state, name));
        return isHopeless ? null : Deadline.OfNextPoll(_since.Value, now);
    }

    public void End() => _since = null;

    private static bool LacksMemory(KeyValueState state, ReadOnlySpan<byte> name) =>
        state.Indexes.LacksMemory && state.Indexes.Catalog.Find(name)?.Index.IsBuilt == false;
}
