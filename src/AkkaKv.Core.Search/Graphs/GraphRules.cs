namespace AkkaKv.Core.Search;

/// <summary>
/// The sizes at which graphs are built and saved, and the rules that keep their lag from showing (rule R35). Tests use small sizes, and the
/// simulation switches the rules off one at a time. The product always uses <see cref="Default"/>.
/// </summary>
internal sealed record GraphRules
{
    /// <summary>A scan of this many vectors is about as fast as a search of their graph, and exact.</summary>
    public const int ScannedElementsMax = 1000;

    public static GraphRules Default { get; } = new();

    /// <summary>Up to this many vectors get no graph.</summary>
    public int ScannedMax { get; init; } = ScannedElementsMax;

    /// <summary>Writers may get this many vectors ahead of the graph before they wait. Queries scan up to four times as many.</summary>
    public int LagMax { get; init; } = 4000;

    /// <summary>A graph is not saved for fewer new nodes than this, which take a second or two to add again.</summary>
    public int UnsavedMin { get; init; } = 2000;

    /// <summary>A query scans the elements that have been written since the graph's version of the tree.</summary>
    public bool ScansNewer { get; init; } = true;

    /// <summary>A query scans the elements of that version which the graph has not reached.</summary>
    public bool ScansPending { get; init; } = true;

    /// <summary>A query looks each candidate up in its own version of the tree.</summary>
    public bool VerifiesCandidates { get; init; } = true;
}

/// <summary>The relative costs of the steps that change a graph.</summary>
internal static class GraphWork
{
    /// <summary>Hashing a vector, and finding its node.</summary>
    public const int Lookup = 1;

    /// <summary>Replacing the dead links of a node.</summary>
    public const int Repair = 8;

    /// <summary>Finding the neighbours of a node: up to a millisecond.</summary>
    public const int Insertion = 128;
}
