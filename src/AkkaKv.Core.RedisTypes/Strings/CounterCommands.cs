using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

internal sealed class Incr() : CounterOperation(3, "INCR key", "Increments an integer by one.")
{
    internal override void Run(ref Execution x) => Add(ref x, 1);
}

internal sealed class Decr() : CounterOperation(5, "DECR key", "Decrements an integer by one.")
{
    internal override void Run(ref Execution x) => Add(ref x, -1);
}

internal sealed class IncrBy() : CounterOperation(4, "INCRBY key increment", "Increments an integer by a given amount.")
{
    protected override string? Check(RequestArguments arguments) =>
        RespNumber.TryParse(arguments[2], out _) ? null : Errors.NotAnInteger;

    internal override void Run(ref Execution x) => Add(ref x, x.Integer(2));
}

internal sealed class DecrBy() : CounterOperation(6, "DECRBY key decrement", "Decrements an integer by a given amount.")
{
    protected override string? Check(RequestArguments arguments) =>
        !RespNumber.TryParse(arguments[2], out var decrement) ? Errors.NotAnInteger
        : decrement == long.MinValue ? "ERR decrement would overflow"
        : null;

    internal override void Run(ref Execution x) => Add(ref x, -x.Integer(2));
}

/// <summary>Base class of the integer counter commands. A missing key counts as 0, and the expiry is preserved.</summary>
internal abstract class CounterOperation(int code, string syntax, string summary) : Operation(
    code, "string", syntax, summary, CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    private protected override string EventName => "incrby";

    protected static void Add(ref Execution x, long increment)
    {
        if (!x.TryLookupStringForWrite(x[1], out var target)) return;
        var current = 0L;
        if (target.Item is not null && !RespNumber.TryParse(target.Item.Value, out current))
        {
            x.Reply.Error(Errors.NotAnInteger);
            return;
        }

        if (!IntegerText.TryAdd(current, increment, out var sum))
        {
            x.Reply.Error(Errors.Overflow);
            return;
        }

        Span<byte> text = stackalloc byte[RespNumber.DigitsMax];
        x.Write(target, IntegerText.Format(sum, text), target.Item?.ExpireAt ?? Item.NoExpiry);
        x.Reply.Integer(sum);
    }
}

/// <summary>Uses 28-digit decimal arithmetic, so that every replica stores the same bytes.</summary>
internal sealed class IncrByFloat() : Operation(
    7, "string", "INCRBYFLOAT key increment", "Increments a decimal number by a given amount.",
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) =>
        DecimalText.Validate(arguments[2], Errors.NotFinite);

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupStringForWrite(x[1], out var target)) return;
        var current = 0m;
        if ((target.Item is not null && !DecimalText.TryParse(target.Item.Value, out current))
            || !DecimalText.TryParse(x[2], out var increment))
        {
            x.Reply.Error(Errors.NotAFloat);
            return;
        }

        if (!DecimalText.TryAdd(current, increment, out var sum))
        {
            x.Reply.Error(Errors.NotFinite);
            return;
        }

        var text = DecimalText.Format(sum);
        x.Write(target, text.AsSpan(), target.Item?.ExpireAt ?? Item.NoExpiry);
        x.Reply.Bulk(text);
    }
}
