namespace AkkaKv.Core.Search;

/// <summary>
/// Passes a saved index between two threads. The one that reads files offers it as a <see cref="LiveIndex.Load"/>. The one that applies
/// entries accepts it if it has the memory, and later takes the result. It refuses or cancels the load by removing it from the index.
/// </summary>
internal sealed class IndexLoad(IndexSummary summary)
{
    private volatile bool _isAccepted;
    private volatile bool _hasEnded;

    public IndexSummary Summary => summary;

    /// <summary>True once the memory is counted, so that the file may be read. No build runs until the load has ended.</summary>
    public bool IsAccepted => _isAccepted;

    public bool HasEnded => _hasEnded;

    /// <summary>Valid once the load <see cref="HasEnded"/>; null if it has failed.</summary>
    public LoadedIndex? Result { get; private set; }

    public void Accept() => _isAccepted = true;

    public void End(LoadedIndex? result)
    {
        Result = result;
        _hasEnded = true;
    }
}
