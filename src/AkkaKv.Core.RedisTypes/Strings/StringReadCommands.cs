using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

/// <summary>Reads all keys atomically. Replies with nil for a key that is missing or not a string.</summary>
internal sealed class MGet() : Operation(
    20, "string", "MGET key [key ...]", "Returns the values of several keys atomically.",
    CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ReturnsStrings, KeySpec.All)
{
    internal override ValueUse ValueUse => ValueUse.InTurn;

    internal override void Run(ref Execution x)
    {
        x.Reply.Array(x.Count - 1);
        for (var i = 1; i < x.Count && !x.Budget.IsExceeded; i++) x.Value(x.Peek(x[i]) is { Type: ItemType.String } item ? item : null);
    }
}

internal sealed class StrLen() : Operation(
    21, "string", "STRLEN key", "Returns the length of a value in bytes.",
    CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ReturnsSize, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (x.TryFindString(x[1], out var item)) x.Reply.Integer(item?.Value.Length ?? 0);
    }
}

internal sealed class GetRange() : SubstringOperation(
    22, "GETRANGE key start end", "Returns a substring; negative offsets count from the end.");

internal sealed class SubStr() : SubstringOperation(23, "SUBSTR key start end", "Deprecated alias of GETRANGE.");

internal abstract class SubstringOperation(int code, string syntax, string summary) : Operation(
    code, "string", syntax, summary, CommandFlags.ReadOnly, KeySpec.One)
{
    protected sealed override string? Check(RequestArguments arguments) =>
        RespNumber.TryParse(arguments[2], out _) && RespNumber.TryParse(arguments[3], out _) ? null : Errors.NotAnInteger;

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryFindString(x[1], out var item)) return;
        var value = item is null ? default : item.Value;
        var (start, end, length) = (x.Integer(2), x.Integer(3), value.Length);
        var isReversed = start < 0 && start > end; // Clamping would turn both offsets into 0.
        start = Math.Max(0, start < 0 ? start + length : start);
        end = Math.Min(length - 1, Math.Max(0, end < 0 ? end + length : end));
        x.Reply.Bulk(isReversed || start > end ? default : value.Slice((int)start, (int)(end - start + 1)));
    }
}
