namespace AkkaKv.Differential;

/// <summary>A reply with its exact wire type; n and N are RESP2's null string and null array. Each character is one byte.</summary>
internal sealed record Reply(char Type, string Text, IReadOnlyList<Reply>? Items = null)
{
    /// <summary>Stands for a value that is not compared.</summary>
    public static Reply Any { get; } = new('?', "");

    public bool IsError => Type == '-';

    public bool IsNull => Type is '_' or 'n' or 'N';

    public Reply this[int index] => Items![index];

    public Reply Map(Func<Reply, int, Reply> change) => Items is null ? this : this with { Items = [.. Items.Select(change)] };

    public override string ToString() => Items is null ? Type + Text : $"{Type}[{string.Join(' ', Items)}]";
}
