using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Hashes;

internal sealed class HGet() : Operation(
    140, "hash", "HGET key field", "Returns the value of a field.", CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ConstantCost,
    KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (x.TryFind<HashValue>(x[1], out var hash)) x.Reply.ValueOf(hash.Find(x[2]));
    }
}

internal sealed class HMGet() : Operation(
    141, "hash", "HMGET key field [field ...]", "Returns the values of several fields.",
    CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ConstantCost,
    KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<HashValue>(x[1], out var hash)) return;
        x.Reply.Array(x.Count - 2);
        for (var i = 2; i < x.Count && !x.Budget.IsExceeded; i++) x.Reply.ValueOf(hash.Find(x[i]));
    }
}

internal sealed class HLen() : Operation(
    142, "hash", "HLEN key", "Counts the fields of a hash.", CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ReturnsSize,
    KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (x.TryFind<HashValue>(x[1], out var hash)) x.Reply.Integer(hash.Count);
    }
}

internal sealed class HStrLen() : Operation(
    143, "hash", "HSTRLEN key field", "Returns the length of a field's value in bytes.",
    CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ReturnsSize,
    KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<HashValue>(x[1], out var hash)) return;
        var field = hash.Find(x[2]);
        x.Reply.Integer(field.IsFound ? field.Value.Length : 0);
    }
}

internal sealed class HExists() : Operation(
    144, "hash", "HEXISTS key field", "Checks whether a hash has a field.",
    CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ReturnsSize,
    KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (x.TryFind<HashValue>(x[1], out var hash)) x.Reply.Integer(hash.Find(x[2]).IsFound ? 1 : 0);
    }
}

internal sealed class HGetAll() : Operation(
    145, "hash", "HGETALL key", "Returns all fields of a hash and their values.", CommandFlags.ReadOnly, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<HashValue>(x[1], out var hash)) return;
        x.Budget.ChargeElements(hash.Elements.Count);
        x.Reply.Map((int)hash.Count);
        for (var fields = hash.EnumerateFields(); fields.IsFound && !x.Budget.IsExceeded; fields.MoveNext())
        {
            x.Reply.Bulk(NameTree.At(fields.Field));
            x.Reply.Bulk(fields.Field.Value);
        }
    }
}

internal sealed class HKeys() : Operation(
    146, "hash", "HKEYS key", "Returns all fields of a hash.", CommandFlags.ReadOnly, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<HashValue>(x[1], out var hash)) return;
        x.Budget.ChargeElements(hash.Elements.Count);
        x.Reply.Array((int)hash.Count);
        for (var fields = hash.EnumerateFields(); fields.IsFound && !x.Budget.IsExceeded; fields.MoveNext())
        {
            x.Reply.Bulk(NameTree.At(fields.Field));
        }
    }
}

internal sealed class HVals() : Operation(
    147, "hash", "HVALS key", "Returns all values of a hash.", CommandFlags.ReadOnly, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<HashValue>(x[1], out var hash)) return;
        x.Budget.ChargeElements(hash.Elements.Count);
        if (x.Features.ChargesAllWork && hash.Index is not null) x.Budget.ChargeBytes(hash.Elements.Bytes / 8); // Names are compared.
        x.Reply.Array((int)hash.Count);
        for (var fields = hash.EnumerateFields(); fields.IsFound && !x.Budget.IsExceeded; fields.MoveNext())
            x.Reply.Bulk(fields.Field.Value);
    }
}
