using AkkaKv.Core.Search;

namespace AkkaKv.Transfer;

/// <summary>A search index as the source describes it. Its definition has not been validated, and its paths are not parsed.</summary>
internal sealed record SourceIndex(ReadOnlyMemory<byte> Name, IndexDefinition Definition)
{
    public IReadOnlyList<ReadOnlyMemory<byte>> Aliases { get; init; } = [];

    /// <summary>Why the index must be left out; null if nothing is known that the definition does not show.</summary>
    public string? Problem { get; init; }

    /// <summary>Completes a warning whose subject is the index; null if there is none.</summary>
    public string? Caveat { get; init; }
}
