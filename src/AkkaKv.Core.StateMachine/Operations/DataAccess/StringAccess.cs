using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations;

/// <summary>Reads and writes strings for a command, with the charges and keyspace events of that.</summary>
internal static class StringAccess
{
    /// <summary>These charges assume the spare capacity of <see cref="Keyspace.Edit"/>: a sixteenth, up to the second number.</summary>
    private const int WorkPerAddedByte = 17, GrowthStepBytes = 64 * 1024;

    /// <summary>Finds a key that must be a string or absent. For another type, it replies WRONGTYPE and returns false.</summary>
    public static bool TryFindString(this scoped in Execution x, scoped ReadOnlySpan<byte> key, out Item? item)
    {
        item = x.Find(key);
        return x.IsString(item);
    }

    /// <summary>Looks up a string that the command will write, like <see cref="TryFindString"/>.</summary>
    public static bool TryLookupStringForWrite(this scoped in Execution x, ReadOnlySpan<byte> key, out WriteTarget target)
    {
        target = x.LookupForWrite(key);
        return x.IsString(target.Item);
    }

    /// <summary>Returns true for a string or an absent key. For another type, it replies WRONGTYPE.</summary>
    public static bool IsString(this scoped in Execution x, Item? item)
    {
        if (item is null || item.Type == ItemType.String) return true;
        x.Reply.Error(Errors.WrongType);
        return false;
    }

    /// <summary>Replies with the value of a string, or nil. In the log, it refuses the command if the copy is too large.</summary>
    public static void Value(this scoped ref Execution x, Item? item)
    {
        var length = item is { IsLong: true } && x.IsInLog ? item.Value.Length : 0;
        if (length > 0 && !(x.Budget.TryAdmit(elements: 0, length) && x.Budget.TryBorrow(length))) return;
        if (item is null) x.Reply.Null();
        else if (x.Reply.IsChunked && item.IsLong) x.Reply.Bulk(item.Pin().ValueMemory);
        else x.Reply.Bulk(item.Value);
    }

    /// <summary>Sets a key to a string. An expiry in the past removes the key.</summary>
    public static void Write(this scoped ref Execution x, scoped in WriteTarget target, scoped ReadOnlySpan<byte> value, long expireAt) =>
        Write(ref x, target, value, null, expireAt);

    /// <summary>Sets a key to a string and takes ownership of the array.</summary>
    public static void Write(this scoped ref Execution x, scoped in WriteTarget target, byte[] value, long expireAt) =>
        Write(ref x, target, value, value, expireAt);

    /// <summary>
    /// Returns false if <see cref="Edit"/> would have to allocate more than the command's budget allows. The command must then return
    /// without a reply of its own.
    /// </summary>
    public static bool MayEdit(this scoped ref Execution x, scoped in WriteTarget target, int length)
    {
        if (length <= (MustAllocate(x, target.Item, length) ? x.Budget.MemoryLeft : x.Log.Allowance.EditedStringBytes)) return true;
        x.Budget.RefuseForMemory();
        return false;
    }

    /// <summary>
    /// Opens a string for changes in place, and creates the key if it is absent. The span is valid until the next write. See
    /// <see cref="Keyspace.Edit"/>.
    /// </summary>
    /// <param name="length">The new length, which is at least the old one. Added bytes are zero.</param>
    public static Span<byte> Edit(this scoped ref Execution x, scoped in WriteTarget target, int length)
    {
        x.Budget.ChargeBytes(WorkOfEdit(x, target.Item, length));
        x.Events?.OnWritten(target, ItemType.String);
        return x.Keyspace.Edit(target, length, x.Index);
    }

    /// <summary>A growing value is copied whenever it has used up its spare capacity, and each added byte pays its share of that.</summary>
    public static long WorkOfGrowth(long length, long addedBytes) =>
        Math.Min(length, addedBytes * Math.Max(WorkPerAddedByte, length / GrowthStepBytes));

    private static long WorkOfEdit(scoped in Execution x, Item? old, int length)
    {
        if (old is null || x.Log.Databases.UndoLog.MustPreserve(old)) return length;
        var addedBytes = length - old.Value.Length;
        if (addedBytes > 0 && !x.Features.AmortizesStringGrowth) return length;

        // A replica copies a value that a view or a slow reader has pinned, or that it has loaded without spare capacity. That is rare and
        // happens once per entry at most, so it is charged at an eighth.
        var copyWork = old.Version < x.Index ? length / 8 : 0;

        return Math.Min(length, copyWork + WorkOfGrowth(length, addedBytes));
    }

    private static bool MustAllocate(scoped in Execution x, Item? old, int length) =>
        old is null || old.Value.Length < length || x.Log.Databases.UndoLog.MustPreserve(old);

    private static void Write(
        scoped ref Execution x, scoped in WriteTarget target, scoped ReadOnlySpan<byte> value, byte[]? array, long expireAt)
    {
        x.Budget.ChargeBytes(value.Length);
        if (expireAt <= x.ExpiryTime)
        {
            x.Remove(target.Item);
            return;
        }

        x.Keyspace.Write(target, value, array, x.Index, expireAt);
        x.Events?.OnStringWritten(target, expireAt);
    }
}
