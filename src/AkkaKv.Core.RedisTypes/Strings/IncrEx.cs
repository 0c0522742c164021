using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

/// <summary>
/// Replies with the new value and the increment that was applied. A result outside the bounds changes nothing, not even the expiry, and
/// the increment in the reply is 0; with SATURATE the nearest bound is stored instead. Decimal arithmetic holds every 64-bit sum exactly.
/// </summary>
internal sealed class IncrEx() : Operation(
    400, "string",
    "INCREX key [BYFLOAT increment|BYINT increment] [SATURATE] [LBOUND lowerbound] [UBOUND upperbound] [" + ExpiryOption.Syntax
    + "|PERSIST] [ENX]",
    "Increments a number within bounds and sets its expiry.", CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Fast,
    KeySpec.One)
{
    public override int Level => FeatureLevel.V3;

    private protected override string EventName => "incrby";

    protected override string? Check(RequestArguments arguments) => IncrExOptions.Read(arguments).Error;

    internal override void Run(ref Execution x)
    {
        var options = IncrExOptions.Read(x.Arguments);
        if (!x.TryLookupStringForWrite(x[1], out var target)) return;
        if (Calculate(options, target.Item, out var result, out var applied, out var isRejected) is { } error)
        {
            x.Reply.Error(error);
            return;
        }

        if (!isRejected)
        {
            var keepsExpiry = options.IsExpiryOnlyIfNone && target.Item is { ExpireAt: not Item.NoExpiry };
            if (options.IsFloat) x.Event = "incrbyfloat";
            x.Write(target, DecimalText.Format(result).AsSpan(), (keepsExpiry ? Expiry.Keep : options.Expiry).For(target.Item, x));
        }

        x.Reply.Array(2);
        foreach (var number in (ReadOnlySpan<decimal>)[result, applied])
        {
            if (options.IsFloat) x.Reply.Double(DecimalText.Format(number));
            else x.Reply.Integer((long)number);
        }
    }

    /// <summary>Computes the new value. Returns the error reply, or null on success.</summary>
    private static string? Calculate(in IncrExOptions options, Item? item, out decimal result, out decimal applied, out bool isRejected)
    {
        (result, applied, isRejected) = (0, 0, false);
        if (item is not null && !options.TryParse(item.Value, out result))
            return options.IsFloat ? DecimalText.Validate(item.Value, "ERR value cannot be Infinity") : Errors.NotAnInteger;
        var current = result;
        if (!DecimalText.TryAdd(current, options.Increment, out var sum)) return Errors.NotFinite;
        isRejected = !options.Saturates && (sum < options.Lower || sum > options.Upper);
        if (isRejected) return null;
        result = Math.Clamp(sum, options.Lower, options.Upper);
        var fits = DecimalText.TryAdd(result, -current, out applied)
            && (options.IsFloat || applied is >= long.MinValue and <= long.MaxValue);
        return fits ? null : "ERR applied increment would overflow";
    }
}
