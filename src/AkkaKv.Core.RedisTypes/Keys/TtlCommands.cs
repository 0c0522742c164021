using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Keys;

internal sealed class Ttl() : TtlOperation(
    46, "TTL key", "Returns a key's time to live in seconds; -1 if it has no expiry, -2 if it is missing.", unit: 1000, isRelative: true);

internal sealed class PTtl() : TtlOperation(
    47, "PTTL key", "Returns a key's time to live in milliseconds; -1 if it has no expiry, -2 if it is missing.",
    unit: 1, isRelative: true);

internal sealed class ExpireTime() : TtlOperation(
    48, "EXPIRETIME key", "Returns when a key expires, in Unix seconds.", unit: 1000, isRelative: false);

internal sealed class PExpireTime() : TtlOperation(
    49, "PEXPIRETIME key", "Returns when a key expires, in Unix milliseconds.", unit: 1, isRelative: false);

/// <summary>Base class of the commands that read a key's expiry. The result is rounded to the nearest unit.</summary>
internal abstract class TtlOperation(int code, string syntax, string summary, long unit, bool isRelative) : Operation(
    code, "generic", syntax, summary,
    CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ConstantCost | (isRelative ? CommandFlags.Nondeterministic : 0), KeySpec.One)
{
    internal sealed override bool IgnoresValues(RequestArguments arguments) => true;

    internal sealed override void Run(ref Execution x)
    {
        var item = x.Find(x[1]);
        var expireAt = item?.ExpireAt ?? Item.NoExpiry;
        if (expireAt == Item.NoExpiry)
        {
            x.Reply.Integer(item is null ? -2 : -1);
            return;
        }

        // A log entry expires keys, so a key may briefly outlive its expiry time. Its TTL is then 0.
        var time = isRelative ? Math.Max(0, expireAt - x.Now) : expireAt;
        x.Reply.Integer((time / unit) + (time % unit * 2 / unit));
    }
}
