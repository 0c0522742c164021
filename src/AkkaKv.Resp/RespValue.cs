namespace AkkaKv.Resp;

/// <summary>The reply types of RESP2 and RESP3.</summary>
internal enum RespKind
{
    /// <summary>A null, in any of its encodings.</summary>
    Null,

    /// <summary>A single-line string.</summary>
    SimpleString,

    /// <summary>A simple or bulk error.</summary>
    Error,

    /// <summary>A signed 64-bit integer.</summary>
    Integer,

    /// <summary>A binary-safe string.</summary>
    BulkString,

    /// <summary>A double. Its text is preserved as received.</summary>
    Double,

    /// <summary>A boolean. <see cref="RespValue.Integer"/> is 1 or 0.</summary>
    Boolean,

    /// <summary>An arbitrary-precision integer. Its text is preserved as received.</summary>
    BigNumber,

    /// <summary>A verbatim string. <see cref="RespValue.Bytes"/> excludes the format prefix.</summary>
    Verbatim,

    /// <summary>An ordered list of replies.</summary>
    Array,

    /// <summary>Key-value pairs. <see cref="RespValue.Items"/> alternates between keys and values.</summary>
    Map,

    /// <summary>An unordered collection of replies.</summary>
    Set,

    /// <summary>An out-of-band message that is not the reply to a request.</summary>
    Push,
}

/// <summary>
/// A parsed reply tree, for consoles and tests. Servers and load generators use <see cref="ReplyScanner"/> instead, which does not
/// allocate.
/// </summary>
internal sealed record RespValue(RespKind Kind, ReadOnlyMemory<byte> Bytes, long Integer, IReadOnlyList<RespValue> Items)
{
    internal static readonly RespValue Null = new(RespKind.Null, default, 0, []);

    /// <summary>The bytes decoded as UTF-8, or the formatted number for <see cref="RespKind.Integer"/>.</summary>
    public string Text => Kind == RespKind.Integer
        ? Integer.ToString(System.Globalization.CultureInfo.InvariantCulture)
        : BoundedText.Unbounded(Bytes.Span);

    public bool IsError => Kind == RespKind.Error;

    public bool IsNull => Kind == RespKind.Null;

    /// <summary>Formats the reply on one line, such as <c>[OK, 1, nil]</c>.</summary>
    public override string ToString() => Kind switch
    {
        RespKind.Null => "nil",
        RespKind.Error => "-" + Text,
        RespKind.Array or RespKind.Set or RespKind.Push or RespKind.Map => "[" + string.Join(", ", Items) + "]",
        _ => Text,
    };
}
