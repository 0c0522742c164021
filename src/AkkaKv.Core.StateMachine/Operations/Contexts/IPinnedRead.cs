namespace AkkaKv.Core.Operations;

/// <summary>The data of a read that continues on the thread pool. It stays as it was at one instant, until it is disposed.</summary>
internal interface IPinnedRead : IDisposable
{
    /// <summary>True if the read is so slow that only a few of its kind should run at the same time.</summary>
    bool IsSlow { get; }
}
