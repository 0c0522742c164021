using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

/// <summary>Replies with the new length. The expiry is preserved.</summary>
internal sealed class Append() : Operation(
    8, "string", "APPEND key value", "Appends to a string, creating the key if needed.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.Fast | CommandFlags.GrowsValue, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (x.TryLookupStringForWrite(x[1], out var target)) x.Overwrite(target, target.Item?.Value.Length ?? 0, x[2]);
    }
}

/// <summary>Replies with the new length. A gap is filled with zero bytes, and an empty value changes nothing.</summary>
internal sealed class SetRange() : Operation(
    9, "string", "SETRANGE key offset value", "Overwrites part of a string, starting at an offset.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.GrowsValue, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) =>
        !RespNumber.TryParse(arguments[2], out var offset) ? Errors.NotAnInteger
        : offset < 0 ? "ERR offset is out of range"
        : null;

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupStringForWrite(x[1], out var target)) return;
        var offset = x.Integer(2);
        if (x[3].IsEmpty) x.Reply.Integer(target.Item?.Value.Length ?? 0);
        else x.Overwrite(target, offset, x[3]);
    }
}

file static class StringPatch
{
    /// <summary>Writes <paramref name="bytes"/> into a string at <paramref name="offset"/>, and replies with the new length.</summary>
    public static void Overwrite(this ref Execution x, in WriteTarget target, long offset, ReadOnlySpan<byte> bytes)
    {
        if (offset > x.ValueBytesMax - bytes.Length)
        {
            x.Reply.Error(Errors.TooLarge);
            return;
        }

        var length = Math.Max(target.Item?.Value.Length ?? 0, (int)offset + bytes.Length);
        if (!x.MayEdit(target, length)) return;
        var value = x.Edit(target, length);
        bytes.CopyTo(value[(int)offset..]);
        x.Keyspace.EndEdit(target, value);
        x.Reply.Integer(length);
    }
}
