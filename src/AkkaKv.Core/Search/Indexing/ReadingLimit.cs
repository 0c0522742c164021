namespace AkkaKv.Core.Search;

/// <summary>
/// Keeps documents that take long to read off the replica's thread, because reading one cannot be interrupted (rule R34). All indexes of a
/// replica share one instance. No reply depends on it.
/// </summary>
internal sealed class ReadingLimit
{
    /// <summary>The most work at present, in elements, of reading one version of a document or comparing the terms of a field.</summary>
    public long Work { get; set; } = DocumentValues.WorkMax;

    /// <summary>True if an index cannot continue until the limit is raised.</summary>
    public bool IsBlocking { get; set; }
}
