using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Hashes;

/// <summary>Replies with the number of fields added.</summary>
internal sealed class HSet() : HashSetOperation(130, "HSET", "Sets fields of a hash.")
{
    internal override void Run(ref Execution x)
    {
        if (TryPut(ref x, out var added)) x.Reply.Integer(added);
    }
}

internal sealed class HMSet() : HashSetOperation(131, "HMSET", "Deprecated form of HSET that replies with OK.")
{
    internal override void Run(ref Execution x)
    {
        if (TryPut(ref x, out _)) x.Reply.Ok();
    }
}

/// <summary>If a field is repeated, its last value wins.</summary>
internal abstract class HashSetOperation(int code, string name, string summary) : Operation(
    code, "hash", name + " key field value [field value ...]", summary,
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    private protected override string EventName => "hset";

    protected sealed override string? Check(RequestArguments arguments) =>
        arguments.Count % 2 != 0 ? Errors.WrongNumberOfArguments(Name) : null;

    protected static bool TryPut(ref Execution x, out long added)
    {
        added = 0;
        if (!x.TryLookupForWrite<HashValue>(x[1], out var target, out var hash, out var writer)) return false;
        var before = hash.Count;
        var pairs = x.Arguments.From(2);
        if (!x.TryAdmitEdit(target, pairs.Count / 2, hash.Trees)) return false;
        hash = pairs.Count == 2
            ? hash.Put(pairs[0], pairs[1], Item.NoExpiry, writer, x.Features.OrdersSmallCollections)
            : hash.Put(pairs, x.Features.OrdersSmallCollections, writer).Expire(pairs, step: 2, Item.NoExpiry);
        x.Write(target, hash, (x.Count - 2) / 2);
        added = hash.Count - before;
        return true;
    }
}

internal sealed class HSetNx() : Operation(
    132, "hash", "HSETNX key field value", "Sets a field only if it does not exist.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    private protected override string EventName => "hset";

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<HashValue>(x[1], out var target, out var hash, out var writer)) return;
        var isNew = !hash.Find(x[2]).IsFound;
        if (isNew) x.Write(target, hash.Put(x[2], x[3], Item.NoExpiry, writer, x.Features.OrdersSmallCollections), 1);
        x.Reply.Integer(isNew ? 1 : 0);
    }
}

/// <summary>Replies with the number of fields deleted.</summary>
internal sealed class HDel() : Operation(
    133, "hash", "HDEL key field [field ...]", "Deletes fields from a hash.", CommandFlags.WriteOnly | CommandFlags.Fast, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<HashValue>(x[1], out var target, out var hash, out var writer)) return;
        if (!x.TryAdmitEdit(target, x.Count - 2, hash.Trees)) return;
        var before = hash.Count;
        hash = hash.Remove(x.Arguments.From(2), writer: writer);
        x.Write(target, hash, before - hash.Count);
        x.Reply.Integer(before - hash.Count);
    }
}

/// <summary>A missing field counts as 0. The field's expiry is preserved.</summary>
internal sealed class HIncrBy() : Operation(
    134, "hash", "HINCRBY key field increment", "Increments the integer in a field.",
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) =>
        RespNumber.TryParse(arguments[3], out _) ? null : Errors.NotAnInteger;

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<HashValue>(x[1], out var target, out var hash, out var writer)) return;
        var field = hash.Find(x[2]);
        var current = 0L;
        if (field.IsFound && !RespNumber.TryParse(field.Value, out current))
        {
            x.Reply.Error("ERR hash value is not an integer");
            return;
        }

        if (!IntegerText.TryAdd(current, x.Integer(3), out var sum))
        {
            x.Reply.Error(Errors.Overflow);
            return;
        }

        Span<byte> text = stackalloc byte[RespNumber.DigitsMax];
        x.Write(target, hash.WithSum(x[2], IntegerText.Format(sum, text), writer, x.Features), 1);
        x.Reply.Integer(sum);
    }
}

/// <summary>Uses decimal arithmetic, like INCRBYFLOAT.</summary>
internal sealed class HIncrByFloat() : Operation(
    135, "hash", "HINCRBYFLOAT key field increment", "Increments the decimal number in a field.",
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) =>
        DecimalText.Validate(arguments[3], "ERR value is NaN or Infinity");

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<HashValue>(x[1], out var target, out var hash, out var writer)) return;
        var field = hash.Find(x[2]);
        var current = 0m;
        if (!DecimalText.TryParse(x[3], out var increment)) return; // Check has already validated the increment.
        if (field.IsFound && !DecimalText.TryParse(field.Value, out current))
        {
            x.Reply.Error("ERR hash value is not a float");
            return;
        }

        if (!DecimalText.TryAdd(current, increment, out var sum))
        {
            x.Reply.Error(Errors.NotFinite);
            return;
        }

        var text = DecimalText.Format(sum);
        x.Write(target, hash.WithSum(x[2], text, writer, x.Features), 1);
        x.Reply.Bulk(text);
    }
}

file static class FieldIncrements
{
    /// <summary>Returns the hash with the result of an increment. A field that existed keeps its expiry.</summary>
    public static HashValue WithSum(
        this HashValue hash, ReadOnlySpan<byte> field, ReadOnlySpan<byte> sum, TreeWriter writer, Features features)
    {
        var expireAt = hash.ExpiryOf(field);
        if (expireAt <= hash.Timestamp && features.IncrementsExpiredFields) expireAt = Item.NoExpiry;
        return hash.Put(field, sum, expireAt, writer, features.OrdersSmallCollections);
    }
}
