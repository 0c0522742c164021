namespace AkkaKv.Core.Search;

/// <summary>The types of fields, named as in FT.CREATE. The numbers are stored.</summary>
internal enum FieldKind : byte
{
    Text,
    Tag,
    Numeric,
    Geo,
    Vector,
}

/// <summary>The options of a field that have no value, named as in FT.CREATE. The numbers are stored.</summary>
[Flags]
internal enum FieldOptions
{
    None = 0,
    CaseSensitive = 1 << 0,
    Sortable = 1 << 1,

    /// <summary>A sortable string keeps its letter case.</summary>
    Unf = 1 << 2,
    NoStem = 1 << 3,
    NoIndex = 1 << 4,
    WithSuffixTrie = 1 << 5,
    IndexEmpty = 1 << 6,
    IndexMissing = 1 << 7,
}

/// <summary>One field of a schema.</summary>
/// <param name="Ordinal">The position in the schema.</param>
/// <param name="Name">The name in queries.</param>
internal sealed record IndexField(int Ordinal, DocumentPath Path, byte[] Name, FieldKind Kind)
{
    public FieldOptions Options { get; init; }

    /// <summary>The factor of a TEXT field's words in scores.</summary>
    public double Weight { get; init; } = 1;

    /// <summary>The phonetic matcher of a TEXT field; empty if it has none.</summary>
    public string Phonetic { get; init; } = "";

    /// <summary>The character between the tags of a TAG field; 0 if a string is one tag.</summary>
    public byte Separator { get; init; }

    /// <summary>Set for a VECTOR field only.</summary>
    public VectorFormat? Vector { get; init; }

    /// <summary>True if the index maps words or tags to documents.</summary>
    public bool HasTerms => Kind is FieldKind.Text or FieldKind.Tag;

    public bool Is(FieldOptions option) => (Options & option) != 0;
}
