using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations;

/// <summary>Copies, removes and scans keys of any type for a command, with the charges and keyspace events of that.</summary>
internal static class KeyAccess
{
    /// <summary>The number of keys in one batch of a full iteration.</summary>
    private const int IterationBatch = 1024;

    /// <summary>The number of empty partitions that a scan passes for the cost of one element.</summary>
    private const int PartitionsPerElement = 16;

    /// <summary>The work of finding a key's record, which is rarely in the CPU's cache, and of copying the key.</summary>
    private const int VisitedKeyBytes = 64;

    /// <summary>Sets a key to the value of an item, which may be the key's own. An expiry in the past removes the key.</summary>
    public static void Write(this scoped ref Execution x, scoped in WriteTarget target, Item source, long expireAt)
    {
        x.Budget.ChargeBytes(source.StringLength);
        if (expireAt <= x.ExpiryTime)
        {
            x.Remove(target.Item);
            return;
        }

        // The next write may convert a small hash or set to its hashed form, once for each copy.
        const int ConversionWorkPerElement = 128;
        var isOwnValue = source.IsSameAs(target.Item);
        if (x.Features.ChargesAllWork && !isOwnValue && source is CollectionItem { Type: ItemType.Hash or ItemType.Set } collection
            && collection.Elements.Count is <= NameMap.SequencedFieldsMax and var count)
        {
            x.Budget.ChargeBytes(ConversionWorkPerElement * count);
        }

        if (isOwnValue && x.Features.ChangesExpiryAlone && ExpiryChange.KeepsValue(source, expireAt != Item.NoExpiry))
        {
            x.Log.Loads.OnExpiryChanging(source);
            x.Keyspace.SetExpiry(target, x.Index, expireAt);
        }
        else
        {
            x.Keyspace.Write(target, source, x.Index, expireAt);
        }

        if (x.Events is not { } events) return;
        if (isOwnValue)
        {
            events.Raise(target.Key, expireAt == Item.NoExpiry ? KeyEvent.ExpiryRemoved : KeyEvent.ExpirySet, source.Type);
            return;
        }

        events.OnWritten(target, source.Type);
        events.OnOverwritten(target, source.Type);
    }

    /// <summary>
    /// Returns false if a write that counts as more than it allocates, such as reserving a sparse value, must be answered with
    /// <see cref="MemoryErrors.HardLimit"/>. A scope is checked as a whole when it ends (rule R23).
    /// </summary>
    public static bool MayGrow(this scoped in Execution x, Item? old, long newBytes) =>
        x.Log.Databases.UndoLog.IsRecording || newBytes - (old?.MemoryBytes ?? 0) <= Math.Max(0, x.Log.Allowance.GrowthBytes);

    /// <summary>Removes the key of an item, unless that is null.</summary>
    /// <param name="name">The keyspace event, if it is not <c>del</c>.</param>
    public static void Remove(this scoped in Execution x, Item? item, string? name = null)
    {
        if (item is null) return;
        x.Keyspace.Remove(item);
        x.Events?.Raise(item.Key, name is null ? KeyEvent.Deleted : new KeyEvent(name, KeyEvents.Generic), null);
    }

    /// <summary>Returns the number of keys in the current database.</summary>
    public static long CountKeys(this scoped in Execution x) => x.State!.TableOf(x.Database) is { } table
        ? Math.Max(0, table.Count - (x.Shard is { } shard ? table.CountIn(shard.Leftover) : 0))
        : 0;

    /// <summary>Returns the next batch of keys without their values, see <see cref="KeyValueState.Scan"/>.</summary>
    /// <param name="into">An empty list.</param>
    /// <param name="keyBytesMax">The batch ends early once its keys are this long together.</param>
    public static long Scan(this scoped ref Execution x, long cursor, int count, List<Item> into, long keyBytesMax = long.MaxValue)
    {
        // A scan pays for the keys that it visits, so the expired ones are left out only afterwards.
        var next = x.State!.TableOf(x.Database)?.Scan(cursor, count, timestamp: 0, into, keyBytesMax: keyBytesMax) ?? 0;
        if (x.Features.ChargesAllWork) x.Budget.ChargeBytes(into.Sum(static item => (long)VisitedKeyBytes + item.Key.Length));
        var expiryTime = x.State.ExpiryTime;
        into.RemoveAll(item => item.IsExpired(expiryTime));
        var passed = (next == 0 ? KeyValueState.ScanCursors : next) - cursor;
        x.Budget.ChargeElements(into.Count + (Math.Max(0, passed) / PartitionsPerElement));
        if (x.Shard is { Leftover.IsEmpty: false } shard) into.RemoveAll(item => shard.IsLeftover(item.Key));

        // The order within the table differs between replicas.
        if (x.IsInLog) into.Sort(static (left, right) => left.Key.SequenceCompareTo(right.Key));
        return next;
    }

    /// <summary>
    /// Gets the next batch of an iteration over all keys, and returns false at the end. Outside transactions and scripts it reads the
    /// <see cref="ReadContext.View"/>, whose items the caller must check with <see cref="PointInTimeView.IsVisible"/>.
    /// </summary>
    /// <param name="cursor">0 for the first call; updated for the next.</param>
    public static bool TryIterate(this scoped ref Execution x, ref long cursor, out ReadOnlyMemory<Item> items)
    {
        items = default;
        if (x.Read.View is { } view) return view.TryNext(out items);
        if (cursor < 0) return false;
        var found = new List<Item>();
        cursor = x.Scan(cursor, IterationBatch, found, x.Budget.HeapLeft / 4);
        if (cursor == 0) cursor = -1;
        items = found.ToArray();
        return true;
    }
}
