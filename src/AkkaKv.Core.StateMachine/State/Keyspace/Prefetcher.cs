using System.Runtime.CompilerServices;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.State;

/// <summary>
/// Prefetches the data of upcoming commands into the CPU cache. A key lookup has four dependent cache misses, and one more per tree level.
/// This class advances all lookups of a batch one step at a time, so that their misses overlap.
/// <para>
/// Prefetching changes no state, and a wrong guess costs only nanoseconds. Each thread needs its own instance; the writer may run
/// concurrently. Source: Chen, Ailamaki, Gibbons and Mowry, "Improving hash join performance through prefetching", 2004 (group
/// prefetching).
/// </para>
/// </summary>
/// <param name="isForWriter">True for the thread that applies entries, which also prefetches what a write changes beside the key.</param>
internal sealed class Prefetcher(bool isForWriter = false)
{
    /// <summary>
    /// The number of keys in a batch. A CPU cannot have more loads in flight, and the pages of this many keys still fit in its cache.
    /// </summary>
    public const int KeysMax = 32;

    private readonly PrefetchHint[] _hints = new PrefetchHint[KeysMax];
    private int _count;

    /// <summary>True if no more keys are accepted until <see cref="Fetch"/> is called.</summary>
    public bool IsFull => _count == KeysMax;

    /// <summary>Adds the keys of a command to the batch, as far as they fit. The arguments need not be validated.</summary>
    public void Add(KeyValueState state, Operation operation, RequestArguments arguments, int database)
    {
        if (!operation.Accepts(arguments.Count)) return;
        var last = operation.Keys.LastIn(arguments);
        for (var i = operation.Keys.FirstIn(arguments); i > 0 && i <= last && !IsFull; i += operation.Keys.Step)
        {
            if (arguments[i].Length > NameTree.StackBufferBytes) return; // Hashing a long key twice costs more than prefetching saves.
            _hints[_count++] = new PrefetchHint(
                state.HashOf(arguments[i]), database, operation.OrderIn(arguments), operation.ScoreIn(arguments));
        }
    }

    /// <summary>Prefetches the data of the batch, and clears the batch.</summary>
    public void Fetch(KeyValueState state)
    {
        var hints = _hints.AsSpan(0, _count);
        _count = 0;
        if (hints.Length < 2) return; // A single lookup has nothing to overlap with.

        foreach (var hint in hints) state.TableOf(hint.Database)?.PartitionOf(hint.Hash)?.Prefetch(hint.Hash);
        foreach (var hint in hints)
        {
            if (state.TableOf(hint.Database) is { } table) table.Heap.Prefetch(table.FindByHash(hint.Hash));
        }

        var descents = default(TreeDescents);
        var count = 0;
        foreach (var hint in hints)
        {
            if (state.TableOf(hint.Database) is not { } table) continue;
            var address = table.FindByHash(hint.Hash);
            if (isForWriter) table.PrefetchAccounts(address);
            if (table.Heap.ObjectAt(address) is not CollectionItem { Elements.Root: { } root } collection) continue;
            CpuCache.PrefetchLine(collection.KeyArray);
            CpuCache.PrefetchLine(collection.Index);
            CpuCache.PrefetchHalf(root);
            if (hint.Order is { } order) descents[count++] = new TreeDescent(root, order);
            if (hint.Score is { } score && collection.Index is { } index) descents[count++] = new TreeDescent(index, score);
        }

        Descend(descents[..count]);
    }

    /// <summary>
    /// Follows each descent to its page, without reading the page. This needs no <see cref="TreeOwnership"/>, because an in-place write
    /// never changes the number of children of a node.
    /// </summary>
    private static void Descend(Span<TreeDescent> descents)
    {
        for (var hasMore = true; hasMore;)
        {
            hasMore = false;
            foreach (ref var descent in descents)
            {
                var next = Child.ChildrenOf(descent.Node) is { } children
                    ? children[Child.Before(children, descent.Order)].Node
                    : (descent.Node as SortedOrder)?.Members.Root;
                if (next is null) continue;
                CpuCache.PrefetchHalf(descent.Node = next);
                hasMore = true;
            }
        }
    }

    private readonly record struct PrefetchHint(ulong Hash, int Database, ulong? Order, ulong? Score);

    /// <summary>A search in progress in one tree.</summary>
    /// <param name="Node">The current node, or the index of a collection, from which the next step leads to the root.</param>
    private record struct TreeDescent(object Node, ulong Order);

    [InlineArray(2 * KeysMax)]
    private struct TreeDescents
    {
        private TreeDescent _first;
    }
}
