namespace AkkaKv.Core.Operations.Legacy;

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
