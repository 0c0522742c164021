using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Hashes;

internal sealed class HExpire() : FieldExpireOperation(
    160, "HEXPIRE key seconds", "Sets the time to live of fields in seconds.", isSeconds: true, isAbsolute: false);

internal sealed class HPExpire() : FieldExpireOperation(
    161, "HPEXPIRE key milliseconds", "Sets the time to live of fields in milliseconds.", isSeconds: false, isAbsolute: false);

internal sealed class HExpireAt() : FieldExpireOperation(
    162, "HEXPIREAT key unix-seconds", "Sets the expiry of fields as a Unix time in seconds.", isSeconds: true, isAbsolute: true);

internal sealed class HPExpireAt() : FieldExpireOperation(
    163, "HPEXPIREAT key unix-milliseconds", "Sets the expiry of fields as a Unix time in milliseconds.",
    isSeconds: false, isAbsolute: true);

/// <summary>
/// Replies for each field with -2 if it is missing, 0 if the condition does not hold, 1 if the expiry was set, or 2 if the time is in the
/// past and the field was deleted.
/// </summary>
internal abstract class FieldExpireOperation(int code, string syntax, string summary, bool isSeconds, bool isAbsolute) : Operation(
    code, "hash", syntax + " [NX|XX|GT|LT] FIELDS numfields field [field ...]", summary,
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    private protected override string EventName => "hexpire";

    protected sealed override string? Check(RequestArguments arguments) => CheckTime(arguments) ?? FieldOptions.OfExpire(arguments).Error;

    public string? CheckTime(RequestArguments arguments) =>
        ExpiryOption.Read(arguments[2], isSeconds, isAbsolute, Name, out _, isOfField: true);

    internal sealed override void Run(ref Execution x)
    {
        var options = FieldOptions.OfExpire(x.Arguments);
        if (!x.TryLookupForWrite<HashValue>(x[1], out var target, out var hash)) return;
        var time = isSeconds ? x.Integer(2) * 1000 : x.Integer(2);
        var expireAt = (isAbsolute ? Expiry.At(time) : Expiry.After(time)).ResolveForField(x);
        var named = options.FieldsIn(x.Arguments);
        if (!x.TryAdmitEdit(target, named.Count, HashValue.TreesMax)) return;
        var firsts = FieldList.FirstOccurrences(named);
        var areChanged = new bool[named.Count];
        x.Reply.Array(named.Count);
        for (var i = 0; i < named.Count; i++)
        {
            var wasChanged = areChanged[firsts[i]]; // True if this command already changed the field.
            var current = wasChanged ? expireAt : hash.ExpiryOf(named[i]);
            var exists = current > x.ExpiryTime && hash.Fields.Find(named[i]).IsFound;
            var holds = exists && options.Conditions.Hold(current, expireAt);
            x.Reply.Integer(!exists ? -2 : !holds ? 0 : expireAt > x.ExpiryTime ? 1 : 2);
            areChanged[i] = holds && firsts[i] == i;
        }

        if (expireAt <= x.ExpiryTime) x.Event = "hdel";
        x.Write(target, hash.Expire(named.Where(areChanged), step: 1, expireAt), areChanged.Count(true));
    }
}

/// <summary>Replies for each field with -2 if it is missing, -1 if it had no expiry, or 1 if the expiry was removed.</summary>
internal sealed class HPersist() : Operation(
    164, "hash", "HPERSIST key FIELDS numfields field [field ...]", "Removes the expiry of fields.",
    CommandFlags.Write | CommandFlags.Fast, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) => FieldList.Check(arguments);

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<HashValue>(x[1], out var target, out var hash)) return;
        var fields = x.Arguments.From(4);
        if (!x.TryAdmitEdit(target, fields.Count, hash.Trees)) return;
        var firsts = FieldList.FirstOccurrences(fields);
        var areChanged = new bool[fields.Count];
        x.Reply.Array(fields.Count);
        for (var i = 0; i < fields.Count; i++)
        {
            var exists = hash.Find(fields[i]).IsFound;
            areChanged[i] = exists && firsts[i] == i && hash.ExpiryOf(fields[i]) != Item.NoExpiry;
            x.Reply.Integer(areChanged[i] ? 1 : exists ? -1 : -2);
        }

        x.Write(target, hash.Expire(fields.Where(areChanged), step: 1, Item.NoExpiry), areChanged.Count(true));
    }
}

internal sealed class HTtl()
    : FieldTtlOperation(165, "HTTL", "Returns the time to live of fields in seconds.", isSeconds: true, isRelative: true);

internal sealed class HPTtl() : FieldTtlOperation(
    166, "HPTTL", "Returns the time to live of fields in milliseconds.", isSeconds: false, isRelative: true);

internal sealed class HExpireTime() : FieldTtlOperation(
    167, "HEXPIRETIME", "Returns when fields expire, in Unix seconds.", isSeconds: true, isRelative: false);

internal sealed class HPExpireTime() : FieldTtlOperation(
    168, "HPEXPIRETIME", "Returns when fields expire, in Unix milliseconds.", isSeconds: false, isRelative: false);

/// <summary>Replies with -2 for a missing field and -1 for a field without an expiry. Seconds are rounded up, as in Redis.</summary>
internal abstract class FieldTtlOperation(int code, string name, string summary, bool isSeconds, bool isRelative) : Operation(
    code, "hash", name + " key FIELDS numfields field [field ...]", summary,
    CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ConstantCost | (isRelative ? CommandFlags.Nondeterministic : 0), KeySpec.One)
{
    protected sealed override string? Check(RequestArguments arguments) => FieldList.Check(arguments);

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryFind<HashValue>(x[1], out var hash)) return;
        x.Reply.Array(x.Count - 4);
        for (var i = 4; i < x.Count; i++)
        {
            var expireAt = hash.ExpiryOf(x[i]);
            if (!hash.Find(x[i]).IsFound)
            {
                x.Reply.Integer(-2);
            }
            else if (expireAt == Item.NoExpiry)
            {
                x.Reply.Integer(-1);
            }
            else
            {
                var time = isRelative ? Math.Max(0, expireAt - x.Now) : expireAt;
                x.Reply.Integer(isSeconds ? (time / 1000) + (time % 1000 > 0 ? 1 : 0) : time);
            }
        }
    }
}
