namespace AkkaKv.Core;

/// <summary>
/// Counts an operator's requests for some background work, of which one run serves all earlier requests. A request counts before its reply,
/// so a client that polls for the end never sees the work as done before it has begun.
/// </summary>
internal sealed class RequestCounter
{
    private long _requested;
    private long _completed;

    public long Requested => Volatile.Read(ref _requested);

    public long Completed => Volatile.Read(ref _completed);

    public bool IsPending => Completed < Requested;

    /// <summary>Counts a request, on any thread.</summary>
    public void Add() => Interlocked.Increment(ref _requested);

    /// <summary>Records the end of a run. Called on one thread.</summary>
    /// <param name="requested">The value of <see cref="Requested"/> when the run began.</param>
    public void Complete(long requested) => Volatile.Write(ref _completed, requested);
}
