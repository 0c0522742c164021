namespace AkkaKv.Core.State;

/// <summary>The host's threads that may wait for the disk.</summary>
internal interface IValueReaders
{
    /// <summary>Queues work that does not throw.</summary>
    /// <param name="isForLog">True to run it before the work of reads, because all writes wait for it.</param>
    void Start(Action work, bool isForLog);
}
