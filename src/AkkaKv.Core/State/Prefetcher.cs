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

    private readonly Wish[] _wishes = new Wish[KeysMax];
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
            if (arguments[i].Length > Names.RoomBytes) return; // To hash it twice would cost more than it saves.
            _wishes[_count++] = new Wish(state.HashOf(arguments[i]), database, operation.OrderIn(arguments), operation.ScoreIn(arguments));
        }
    }

    /// <summary>Fetches what was noted, and forgets it.</summary>
    public void Fetch(KeyValueState state)
    {
        var wishes = _wishes.AsSpan(0, _count);
        _count = 0;
        if (wishes.Length < 2) return; // It has nobody to wait with.

        foreach (var wish in wishes) _ = state.TableOf(wish.Database)?.ShardOf(wish.Hash)?.At(wish.Hash);
        foreach (var wish in wishes)
        {
            if (state.TableOf(wish.Database)?.ShardOf(wish.Hash) is not { } shard) continue;
            Cache.FetchItem(shard.At(wish.Hash));
            Cache.FetchHead(shard.At(wish.Hash + 1));
        }

        var walks = default(Walks);
        var count = 0;
        foreach (var wish in wishes)
        {
            var item = state.TableOf(wish.Database)?.ShardOf(wish.Hash)?.Guess(wish.Hash);
            Cache.FetchHead(item?.KeyArray);
            if (item is not CollectionItem { Elements.Root: { } root } collection)
            {
                Cache.FetchItem(item?.ValueArray ?? (object?)item);
                continue;
            }

            Cache.FetchHead(collection.Index);
            Cache.FetchFront(root);
            if (wish.Order is { } order) walks[count++] = new Walk(root, order);
            if (wish.Score is { } score && collection.Index is { } index) walks[count++] = new Walk(index, score);
        }

        Descend(walks[..count]);
    }

    /// <summary>
    /// Takes each walk down to its page, and does not read that. A node that the writer changes meanwhile has as many children as before,
    /// so this needs no <see cref="Claim"/>.
    /// </summary>
    private static void Descend(Span<Walk> walks)
    {
        for (var goesOn = true; goesOn;)
        {
            goesOn = false;
            foreach (ref var walk in walks)
            {
                var next = Child.Below(walk.Node) is { } children
                    ? children[Child.Before(children, walk.Order)].Node
                    : (walk.Node as SortedOrder)?.Members.Root;
                if (next is null) continue;
                Cache.FetchFront(walk.Node = next);
                goesOn = true;
            }
        }
    }

    private readonly record struct Wish(ulong Hash, int Database, ulong? Order, ulong? Score);

    /// <param name="Node">Of a tree, or the index of a collection, which is one step in front of its root.</param>
    private record struct Walk(object Node, ulong Order);

    [InlineArray(2 * KeysMax)]
    private struct Walks
    {
        private Walk _first;
    }
}
