using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Hashes;

internal sealed class HGetDel() : Operation(
    169, "hash", "HGETDEL key FIELDS numfields field [field ...]", "Returns the values of fields and deletes them.",
    CommandFlags.Write | CommandFlags.Fast, KeySpec.One)
{
    private protected override string EventName => "hdel";

    protected override string? Check(RequestArguments arguments) => FieldList.Check(arguments);

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<HashValue>(x[1], out var target, out var hash)) return;
        var fields = x.Arguments.From(4);
        if (!x.TryAdmitEdit(target, fields.Count, hash.Trees)) return;
        var firsts = FieldList.FirstOccurrences(fields);
        x.Reply.Array(fields.Count);
        for (var i = 0; i < fields.Count; i++)
        {
            if (!x.TryReplyValue(firsts[i] == i ? hash.Find(fields[i]) : default)) return;
        }

        var before = hash.Count;
        hash = hash.Remove(fields);
        x.Write(target, hash, before - hash.Count);
    }
}

/// <summary>Without an option, the expiry times are preserved.</summary>
internal sealed class HGetEx() : Operation(
    170, "hash", "HGETEX key [" + ExpiryOption.Syntax + "|PERSIST] FIELDS numfields field [field ...]",
    "Returns the values of fields and sets their expiry.", CommandFlags.Write | CommandFlags.DenyDiskFull | CommandFlags.Fast, KeySpec.One)
{
    private protected override string EventName => "hexpire";

    protected override string? Check(RequestArguments arguments) => FieldOptions.OfGet(arguments).Error;

    internal override void Run(ref Execution x)
    {
        var options = FieldOptions.OfGet(x.Arguments);
        var expiry = options.Expiry;
        if (!x.TryLookupForWrite<HashValue>(x[1], out var target, out var hash)) return;
        var expireAt = expiry.Kind is ExpiryKind.None or ExpiryKind.Keep ? Item.NoExpiry : expiry.ResolveForField(x);
        var fields = options.FieldsIn(x.Arguments);
        if (!x.TryAdmitEdit(target, fields.Count, HashValue.TreesMax)) return;
        var firsts = FieldList.FirstOccurrences(fields);
        var areChanged = new bool[fields.Count];
        x.Reply.Array(fields.Count);
        for (var i = 0; i < fields.Count; i++)
        {
            var isDeleted = expireAt <= x.ExpiryTime && firsts[i] != i;
            var field = isDeleted ? default : hash.Find(fields[i]);
            if (!x.TryReplyValue(field)) return;
            areChanged[i] = field.IsFound && expiry.Kind != ExpiryKind.Keep && firsts[i] == i && expireAt != hash.ExpiryOf(fields[i]);
        }

        x.Event = expireAt == Item.NoExpiry ? "hpersist" : expireAt <= x.ExpiryTime ? "hdel" : null;
        x.Write(target, hash.Expire(fields.Where(areChanged), step: 1, expireAt), areChanged.Count(true));
    }
}

/// <summary>Sets all of the fields or none: with FNX only if none exists, with FXX only if all do. Replies with 1 or 0.</summary>
internal sealed class HSetEx() : Operation(
    171, "hash", "HSETEX key [FNX|FXX] [" + ExpiryOption.Syntax + "|KEEPTTL] FIELDS numfields field value [field value ...]",
    "Sets fields with an expiry.", CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    private protected override string EventName => "hset";

    protected override string? Check(RequestArguments arguments) => FieldOptions.OfSet(arguments).Error;

    internal override void Run(ref Execution x)
    {
        var options = FieldOptions.OfSet(x.Arguments);
        var fields = options.FieldsIn(x.Arguments);
        if (!x.TryLookupForWrite<HashValue>(x[1], out var target, out var hash)) return;
        if (!x.TryAdmitEdit(target, fields.Count / 2, HashValue.TreesMax)) return;
        for (var i = 0; i < fields.Count && options.MustExist is { } mustExist; i += 2)
        {
            if (hash.Find(fields[i]).IsFound == mustExist) continue;
            x.Reply.Integer(0);
            return;
        }

        hash = hash.Put(fields, x.Features.OrdersSmallCollections);
        if (options.Expiry.Kind != ExpiryKind.Keep)
            hash = hash.Expire(fields, step: 2, options.Expiry.Kind == ExpiryKind.None ? Item.NoExpiry : options.Expiry.ResolveForField(x));
        x.Write(target, hash, fields.Count / 2);
        x.Event = "hexpire";
        if (options.Expiry.Kind is not (ExpiryKind.None or ExpiryKind.Keep)) x.Events?.Raise(x[1], ItemType.Hash);
        x.Reply.Integer(1);
    }
}
