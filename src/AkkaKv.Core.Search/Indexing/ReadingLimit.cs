using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// Keeps long documents off the replica's thread, because neither reading one nor comparing its terms can be interrupted (rule R34). All
/// indexes of a replica share one instance. No reply depends on its work.
/// </summary>
internal sealed class ReadingLimit
{
    /// <summary>
    /// The most work at present, in elements, of reading one version of a document or comparing the terms of a field. At
    /// <see cref="DocumentValues.WorkMax"/> nothing blocks, because a document that needs more is not indexed.
    /// </summary>
    public long Work { get; set; } = DocumentValues.WorkMax;

    /// <summary>The <see cref="DocumentMemory"/>. Any thread may read it.</summary>
    public int MemoryBytes { get; set; } = DocumentMemory.BytesMax;

    /// <summary>True if an index cannot continue until the limit is raised.</summary>
    public bool IsBlocking { get; set; }
}
