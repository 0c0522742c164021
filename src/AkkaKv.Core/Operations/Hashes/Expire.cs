using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Hashes;

internal sealed class HExpire() : FieldExpiry(
    160, "HEXPIRE key seconds", "Sets the time after which fields expire.", isSeconds: true, isAbsolute: false);

internal sealed class HPExpire() : FieldExpiry(
    161, "HPEXPIRE key milliseconds", "Sets the time after which fields expire.", isSeconds: false, isAbsolute: false);

internal sealed class HExpireAt() : FieldExpiry(
    162, "HEXPIREAT key unix-seconds", "Sets the moment at which fields expire.", isSeconds: true, isAbsolute: true);

internal sealed class HPExpireAt() : FieldExpiry(
    163, "HPEXPIREAT key unix-milliseconds", "Sets the moment at which fields expire.", isSeconds: false, isAbsolute: true);

/// <summary>
/// Answers for each field: -2 if it is not there, 0 if the condition does not hold, 1 if the expiry was set, 2 if its time has passed and
/// the field went.
/// </summary>
internal abstract class FieldExpiry(int code, string line, string summary, bool isSeconds, bool isAbsolute) : Operation(
    code, "hash", line + " [NX|XX|GT|LT] FIELDS numfields field [field ...]", summary,
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeyPlaces.One)
{
    private protected override string EventName => "hexpire";

    public sealed override string? Check(RequestArguments arguments) => CheckTime(arguments) ?? FieldOptions.OfExpire(arguments).Error;

    public string? CheckTime(RequestArguments arguments) =>
        ExpiryOption.Read(arguments[2], isSeconds, isAbsolute, Name, out _, isOfField: true);

    internal sealed override void Run(ref Execution x)
    {
        var options = FieldOptions.OfExpire(x.Arguments);
        if (!x.TryAim<HashValue>(x[1], out var target, out var hash)) return;
        var time = isSeconds ? x.Integer(2) * 1000 : x.Integer(2);
        var expireAt = (isAbsolute ? Expiry.At(time) : Expiry.After(time)).Resolve(x.Now);
        var named = options.FieldsIn(x.Arguments);
        var firsts = FieldList.Firsts(named);
        var areChanged = new bool[named.Count];
        x.Reply.Array(named.Count);
        for (var i = 0; i < named.Count; i++)
        {
            var wasChanged = areChanged[firsts[i]]; // By this command, when it came to the same field before.
            var current = wasChanged ? expireAt : hash.ExpiryOf(named[i]);
            var isHere = current > x.ExpiryTime && hash.Fields.Find(named[i]).IsFound;
            var holds = isHere && options.Conditions.Hold(current, expireAt);
            x.Reply.Integer(!isHere ? -2 : !holds ? 0 : expireAt > x.ExpiryTime ? 1 : 2);
            areChanged[i] = holds && firsts[i] == i;
        }

        if (expireAt <= x.ExpiryTime) x.Event = "hdel";
        x.Write(target, hash.Expire(named.Where(areChanged), step: 1, expireAt), areChanged.Count(true));
    }
}

/// <summary>Answers for each field: -2 if it is not there, -1 if it had no expiry, 1 if it has none any more.</summary>
internal sealed class HPersist() : Operation(
    164, "hash", "HPERSIST key FIELDS numfields field [field ...]", "Takes the expiry from fields.",
    CommandFlags.Write | CommandFlags.Fast, KeyPlaces.One)
{
    public override string? Check(RequestArguments arguments) => FieldList.Check(arguments);

    internal override void Run(ref Execution x)
    {
        if (!x.TryAim<HashValue>(x[1], out var target, out var hash)) return;
        var fields = x.Arguments.From(4);
        var firsts = FieldList.Firsts(fields);
        var areChanged = new bool[fields.Count];
        x.Reply.Array(fields.Count);
        for (var i = 0; i < fields.Count; i++)
        {
            var isHere = hash.Find(fields[i]).IsFound;
            areChanged[i] = isHere && firsts[i] == i && hash.ExpiryOf(fields[i]) != Item.NoExpiry;
            x.Reply.Integer(areChanged[i] ? 1 : isHere ? -1 : -2);
        }

        x.Write(target, hash.Expire(fields.Where(areChanged), step: 1, Item.NoExpiry), areChanged.Count(true));
    }
}

internal sealed class HTtl() : FieldTime(165, "HTTL", "Returns the seconds that fields have left.", isSeconds: true, isLeft: true);

internal sealed class HPTtl() : FieldTime(166, "HPTTL", "Returns the milliseconds that fields have left.", isSeconds: false, isLeft: true);

internal sealed class HExpireTime() : FieldTime(
    167, "HEXPIRETIME", "Returns when fields expire, in Unix seconds.", isSeconds: true, isLeft: false);

internal sealed class HPExpireTime() : FieldTime(
    168, "HPEXPIRETIME", "Returns when fields expire, in Unix milliseconds.", isSeconds: false, isLeft: false);

/// <summary>Answers -2 for a field that is not there, -1 for one without an expiry. Seconds are rounded up, as in Redis.</summary>
internal abstract class FieldTime(int code, string name, string summary, bool isSeconds, bool isLeft) : Operation(
    code, "hash", name + " key FIELDS numfields field [field ...]", summary,
    CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.Glances | (isLeft ? CommandFlags.Varies : 0), KeyPlaces.One)
{
    public sealed override string? Check(RequestArguments arguments) => FieldList.Check(arguments);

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
                var time = isLeft ? Math.Max(0, expireAt - x.Now) : expireAt;
                x.Reply.Integer(isSeconds ? (time / 1000) + (time % 1000 > 0 ? 1 : 0) : time);
            }
        }
    }
}
