namespace AkkaKv.Core.Search;

/// <summary>
/// The files in which a server saves its graphs, or its indexes. Nothing depends on them, so a call throws only if the server stops, or
/// the callback throws.
/// </summary>
internal interface ICacheFiles
{
    IEnumerable<string> List();

    /// <summary>Returns what the callback returns; null if the file cannot be read.</summary>
    T? Read<T>(string name, Func<Stream, T?> read)
        where T : class;

    /// <summary>
    /// Creates or replaces a file of about this length. Returns false, and changes nothing, if that fails or the disk is nearly full.
    /// </summary>
    bool TryWrite(string name, long bytes, Action<Stream> write);

    void Delete(string name);
}
