using System.Buffers.Binary;

namespace AkkaKv.Core.Search;

/// <summary>
/// A value of the <see cref="IndexTable"/>: its kind, two numbers, and the encoded definition of an index or the name behind an alias. A
/// query in the log must not depend on the server that applies it, so it goes by these numbers (rule R34).
/// </summary>
internal readonly ref struct IndexEntry(ReadOnlySpan<byte> bytes)
{
    public const byte Index = 0;

    /// <summary>The <see cref="Ceiling"/> until the first announcement.</summary>
    public const long NoCeiling = 0;

    private const byte Alias = 1;
    private const int CeilingAt = 1 + sizeof(long);
    private const int HeaderBytes = CeilingAt + sizeof(long);

    private readonly ReadOnlySpan<byte> _bytes = bytes;

    public bool IsAlias => _bytes[0] == Alias;

    /// <summary>The entry that began the build; zero once the leader's server has finished its own.</summary>
    public LogIndex BuildingSince => new(BinaryPrimitives.ReadInt64LittleEndian(_bytes[1..]));

    public bool IsBuilding => BuildingSince != LogIndex.Zero;

    /// <summary>
    /// The last <see cref="IndexMemoryLimits.Ceiling"/> that the leader's server has announced, or <see cref="NoCeiling"/>.
    /// </summary>
    public long Ceiling => BinaryPrimitives.ReadInt64LittleEndian(_bytes[CeilingAt..]);

    public ReadOnlySpan<byte> Content => _bytes[HeaderBytes..];

    /// <summary>The entry without the numbers, which belong to one log.</summary>
    public byte[] Shared => IsAlias ? OfAlias(Content) : OfIndex(Content, LogIndex.Zero, NoCeiling);

    public static byte[] OfAlias(ReadOnlySpan<byte> index) => [Alias, .. new byte[HeaderBytes - 1], .. index];

    public static byte[] OfIndex(ReadOnlySpan<byte> definition, LogIndex buildingSince, long ceiling)
    {
        byte[] entry = [Index, .. new byte[HeaderBytes - 1], .. definition];
        BinaryPrimitives.WriteInt64LittleEndian(entry.AsSpan(1), buildingSince.Value);
        BinaryPrimitives.WriteInt64LittleEndian(entry.AsSpan(CeilingAt), ceiling);
        return entry;
    }

    public bool IsValidAt(Features features) => _bytes.Length >= HeaderBytes
        && (IsAlias || (_bytes[0] == Index && DefinitionCodec.Decode(Content)?.IsSupportedBy(features) == true));

    /// <summary>Returns true if two entries differ at most in their numbers.</summary>
    public bool DefinesSame(IndexEntry other) => IsAlias == other.IsAlias && Content.SequenceEqual(other.Content);

    /// <summary>Returns the most memory of the index with which a query in the log may use it.</summary>
    /// <param name="commandBytes">The memory that the heaps have for the query, which counts until a ceiling is announced.</param>
    public long BytesMaxBeside(long dataBytes, long commandBytes) =>
        Ceiling <= NoCeiling ? Math.Min(Limits.OrdinaryMemoryBytesMax, commandBytes) : Ceiling - dataBytes;
}
