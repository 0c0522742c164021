using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.RedisTypes.Strings;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Legacy;

/// <summary>GETRANGE and SUBSTR return nothing for an end offset before the start of the value, where Redis clamps it to 0.</summary>
internal sealed class LegacyGetRange : LegacyCommand
{
    public override void Run(Operation corrected, ref Execution x)
    {
        if (!x.TryFindString(x[1], out var item)) return;
        var value = item is null ? default : item.Value;
        var (start, end, length) = (x.Integer(2), x.Integer(3), value.Length);
        start = Math.Max(0, start < 0 ? start + length : start);
        end = Math.Min(length - 1, end < 0 ? end + length : end);
        x.Reply.Bulk(start > end ? default : value.Slice((int)start, (int)(end - start + 1)));
    }
}

/// <summary>SET has its own wording for a malformed digest.</summary>
internal sealed class LegacySet : LegacyCommand
{
    public override bool MayAcceptMore => false;

    public static string? Reword(string? error) =>
        error == ValueCondition.InvalidDigest ? "ERR digest must be exactly 16 hexadecimal characters" : error;

    public override string? Check(Operation corrected, RequestArguments arguments) => Reword(corrected.CheckAsCorrected(arguments));
}

/// <summary>DELEX replies with the general errors for syntax and type.</summary>
internal sealed class LegacyDelEx : LegacyCommand
{
    public override string? Check(Operation corrected, RequestArguments arguments) =>
        corrected.CheckAsCorrected(arguments) is not { } error
            ? null
            : error == ValueCondition.InvalidDigest ? LegacySet.Reword(error) : Errors.Syntax;

    public override void Run(Operation corrected, ref Execution x)
    {
        if (x.Count == 2 || x.IsString(x.Find(x[1]))) corrected.Run(ref x);
    }
}

/// <summary>LCS replies with the general error for a wrong type.</summary>
internal sealed class LegacyLcs : LegacyCommand
{
    public override void Run(Operation corrected, ref Execution x)
    {
        if (x.TryFindString(x[1], out _) && x.TryFindString(x[2], out _)) corrected.Run(ref x);
    }
}
