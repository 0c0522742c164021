using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Server;

/// <summary>
/// Removes a key if it still has the version and the entry's timestamp has reached its expiry (rule R14). No client can see the key by
/// then, so the command counts as a read.
/// </summary>
internal sealed class ExpireIfUnchanged() : RemovalIfUnchanged(
    60, "EXPIREIFUNCHANGED key version", "Removes an expired key.", CommandFlags.ReadOnly)
{
    protected override bool TryRemove(ref Execution x, Item item)
    {
        if (item.DueAt > x.ExpiryTime) return false;
        if (item.IsExpired(x.ExpiryTime)) x.Keyspace.Expire(item, x.ExpiryTime);
        else Sweep(ref x, (CollectionItem)item);
        return true;
    }

    /// <summary>Removes expired fields. No client can observe that, so the item keeps its version.</summary>
    private static void Sweep(ref Execution x, CollectionItem item)
    {
        var hash = HashValue.Of(item.Elements, item.Index, x.ExpiryTime).Sweep(Limits.FieldsPerSweep, out var removed);
        x.Budget.ChargeBytes(removed * Limits.ElementWriteBytes);
        x.Keyspace.ExpiredFields += removed;
        x.Keyspace.Put(
            item, new CollectionItem(item.KeyArray, item.Hash, item.Type, hash.Elements, hash.Index, item.Version, item.ExpireAt));
        x.Events?.Raise(item.Key, KeyEvent.FieldsExpired, item.Type);
    }
}

/// <summary>Evicts a key if it still has the version (rule R23).</summary>
internal sealed class EvictIfUnchanged() : RemovalIfUnchanged(125, "EVICTIFUNCHANGED key version", "Evicts a key.")
{
    protected override bool TryRemove(ref Execution x, Item item)
    {
        x.Keyspace.Remove(item);
        x.Keyspace.Evicted++;
        x.Events?.Raise(item.Key, KeyEvent.Evicted, null);
        return true;
    }
}

/// <summary>A removal that the leader's server proposes. It replies 1 if the key was removed, otherwise 0.</summary>
internal abstract class RemovalIfUnchanged(int code, string line, string summary, CommandFlags flags = CommandFlags.None) : Operation(
    code, "server", line, summary, CommandFlags.Internal | flags, KeySpec.One)
{
    public static void Write<T>(OperationWriter writer, Item item, int database)
        where T : RemovalIfUnchanged
    {
        writer.Begin(OperationTable.Get<T>(), 2, database: database);
        writer.Add(item.Key);
        writer.Add(item.Version.Value);
    }

    protected sealed override string? Check(RequestArguments arguments) =>
        RespNumber.TryParse(arguments[2], out _) ? null : Errors.NotAnInteger;

    internal sealed override bool IgnoresValues(RequestArguments arguments) => true;

    internal sealed override void Run(ref Execution x)
    {
        // An ordinary lookup would also remove an expired item of another version.
        var item = x.Keyspace.Table.FindStored(x[1], x.Keyspace.Table.Hash(x[1]));

        // The shard to which a key has moved raises its events.
        var hasMoved = item is not null && x.Shard?.IsLeftover(x[1]) == true;
        if (hasMoved) x.Keyspace.Drop(item!);
        x.Log.Databases.Derived.IsRemoving = true;
        var isRemoved = !hasMoved && item?.Version.Value == x.Integer(2) && TryRemove(ref x, item);
        x.Log.Databases.Derived.IsRemoving = false;
        x.Reply.Integer(isRemoved ? 1 : 0);
    }

    /// <summary>Removes an item that has the proposed version. Returns false if it stays unchanged.</summary>
    protected abstract bool TryRemove(ref Execution x, Item item);
}
