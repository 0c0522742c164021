namespace AkkaKv.Core.Search;

/// <summary>The sizes at which graphs are built and saved, and delay writers (rule R35). Tests use small ones.</summary>
internal sealed record GraphThresholds
{
    /// <summary>A scan of this many vectors is about as fast as a search of their graph, and exact.</summary>
    public const int ScannedElementsMax = 1000;

    public static GraphThresholds Default { get; } = new();

    /// <summary>Up to this many vectors get no graph.</summary>
    public int ScannedMax { get; init; } = ScannedElementsMax;

    /// <summary>Writers may get this many vectors ahead of the graph before they wait. Queries scan up to four times as many.</summary>
    public int LagMax { get; init; } = 4000;

    /// <summary>A graph is not saved for fewer new nodes than this, which take a second or two to add again.</summary>
    public int UnsavedMin { get; init; } = 2000;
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
