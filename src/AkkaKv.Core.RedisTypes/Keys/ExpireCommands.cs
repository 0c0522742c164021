using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Keys;

internal sealed class Expire() : ExpireOperation(
    35, "EXPIRE key seconds", "Sets a key's time to live in seconds.", isSeconds: true, isAbsolute: false);

internal sealed class PExpire() : ExpireOperation(
    36, "PEXPIRE key milliseconds", "Sets a key's time to live in milliseconds.", isSeconds: false, isAbsolute: false);

internal sealed class ExpireAt() : ExpireOperation(
    37, "EXPIREAT key unix-seconds", "Sets a key's expiry as a Unix time in seconds.", isSeconds: true, isAbsolute: true);

internal sealed class PExpireAt() : ExpireOperation(
    38, "PEXPIREAT key unix-milliseconds", "Sets a key's expiry as a Unix time in milliseconds.", isSeconds: false, isAbsolute: true);

/// <summary>An expiry in the past deletes the key. Replies with 1 if the expiry was set or the key deleted, otherwise 0.</summary>
internal abstract class ExpireOperation(int code, string syntax, string summary, bool isSeconds, bool isAbsolute) : Operation(
    code, "generic", syntax + " [NX|XX|GT|LT]", summary, CommandFlags.WriteOnly | CommandFlags.Fast, KeySpec.One)
{
    protected sealed override string? Check(RequestArguments arguments)
    {
        if (ExpiryConditions.Read(arguments, 3, arguments.Count, out _) is { } error) return error;
        return RespNumber.TryParse(arguments[2], out var time) ? Expiry.Check(time, isSeconds, isAbsolute, Name) : Errors.NotAnInteger;
    }

    internal sealed override bool IgnoresValueOf(Item item, RequestArguments arguments, Features features) =>
        features.ChangesExpiryAlone && ExpiryChange.KeepsValue(item, hasExpiry: true);

    internal sealed override void Run(ref Execution x)
    {
        ExpiryConditions.Read(x.Arguments, 3, x.Count, out var conditions);
        var time = x.Integer(2);
        var milliseconds = isSeconds ? time * 1000 : time;
        var expireAt = (isAbsolute ? Expiry.At(milliseconds) : Expiry.After(milliseconds)).Resolve(x);
        var target = x.LookupForWrite(x[1], ItemAccess.View);
        var holds = target.Item is not null && conditions.Hold(target.Item.ExpireAt, expireAt);
        if (holds) x.Write(target, target.Item!, expireAt);
        x.Reply.Integer(holds ? 1 : 0);
    }
}

internal sealed class Persist() : Operation(
    39, "generic", "PERSIST key", "Removes a key's expiry.", CommandFlags.WriteOnly | CommandFlags.Fast, KeySpec.One)
{
    internal override bool IgnoresValueOf(Item item, RequestArguments arguments, Features features) =>
        features.ChangesExpiryAlone && ExpiryChange.KeepsValue(item, hasExpiry: false);

    internal override void Run(ref Execution x)
    {
        var target = x.LookupForWrite(x[1], ItemAccess.View);
        var persists = target.Item is not null && target.Item.ExpireAt != Item.NoExpiry;
        if (persists) x.Write(target, target.Item!, Item.NoExpiry);
        x.Reply.Integer(persists ? 1 : 0);
    }
}
