using System.Runtime.CompilerServices;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.State;

/// <summary>
/// Gets into the processor's cache what the next commands will look at. A command waits for memory five times in a row to find its key, and
/// once more for each level of a tree. Here all of them take one step, then the next, and so they wait together.
/// <para>
/// It changes nothing, and where it guesses wrong some nanoseconds are lost. Each thread has its own; the writer may go on meanwhile.
/// Source: Chen, Ailamaki, Gibbons and Mowry, "Improving hash join performance through prefetching", 2004 (group prefetching).
/// </para>
/// </summary>
public sealed class Prefetcher
{
    /// <summary>Keys that are fetched together. A processor has no more loads under way, and their pages still fit its cache.</summary>
    public const int KeysMax = 32;

    private readonly PrefetchHint[] _hints = new PrefetchHint[KeysMax];
    private int _count;

    /// <summary>It takes no more before <see cref="Fetch"/>.</summary>
    public bool IsFull => _count == KeysMax;

    /// <summary>Notes the keys of a command as far as there is room. Its arguments need not have been checked.</summary>
    public void Add(KeyValueState state, Operation operation, RequestArguments arguments, int database)
    {
        if (!operation.Accepts(arguments.Count)) return;
        var last = operation.Keys.LastIn(arguments);
        for (var i = operation.Keys.FirstIn(arguments); i > 0 && i <= last && !IsFull; i += operation.Keys.Step)
        {
            if (arguments[i].Length > NameTree.StackBufferBytes) return; // To hash it twice would cost more than it saves.
            _hints[_count++] = new PrefetchHint(
                state.HashOf(arguments[i]), database, operation.OrderIn(arguments), operation.ScoreIn(arguments));
        }
    }

    /// <summary>Fetches what was noted, and forgets it.</summary>
    public void Fetch(KeyValueState state)
    {
        var hints = _hints.AsSpan(0, _count);
        _count = 0;
        if (hints.Length < 2) return; // It has nobody to wait with.

        foreach (var hint in hints) _ = state.TableOf(hint.Database)?.PartitionOf(hint.Hash)?.At(hint.Hash);
        foreach (var hint in hints)
        {
            if (state.TableOf(hint.Database)?.PartitionOf(hint.Hash) is not { } partition) continue;
            CpuCache.PrefetchItem(partition.At(hint.Hash));
            CpuCache.PrefetchLine(partition.At(hint.Hash + 1));
        }

        var descents = default(TreeDescents);
        var count = 0;
        foreach (var hint in hints)
        {
            var item = state.TableOf(hint.Database)?.PartitionOf(hint.Hash)?.FindByHash(hint.Hash);
            CpuCache.PrefetchLine(item?.KeyArray);
            if (item is not CollectionItem { Elements.Root: { } root } collection)
            {
                CpuCache.PrefetchItem(item?.ValueArray ?? (object?)item);
                continue;
            }

            CpuCache.PrefetchLine(collection.Index);
            CpuCache.PrefetchHalf(root);
            if (hint.Order is { } order) descents[count++] = new TreeDescent(root, order);
            if (hint.Score is { } score && collection.Index is { } index) descents[count++] = new TreeDescent(index, score);
        }

        Descend(descents[..count]);
    }

    /// <summary>
    /// Takes each walk down to its page, and does not read that. A node that the writer changes meanwhile has as many children as before,
    /// so this needs no <see cref="TreeOwnership"/>.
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

    /// <param name="Node">Of a tree, or the index of a collection, which is one step in front of its root.</param>
    private record struct TreeDescent(object Node, ulong Order);

    [InlineArray(2 * KeysMax)]
    private struct TreeDescents
    {
        private TreeDescent _first;
    }
}
