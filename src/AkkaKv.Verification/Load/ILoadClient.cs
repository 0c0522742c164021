namespace AkkaKv.Verification.Load;

/// <summary>One of the load generator's clients, which keeps up to <see cref="LoadOptions.Depth"/> requests in flight.</summary>
internal interface ILoadClient
{
    /// <summary>The number of further requests that may be sent; 0 while earlier requests wait for space in a send buffer.</summary>
    int Free { get; }

    bool IsClosed { get; }

    /// <summary>Sends the worker's next requests.</summary>
    /// <param name="count">The number of requests, at most <see cref="Free"/>.</param>
    /// <param name="start">The timestamp from which their latency is measured.</param>
    void Issue(int count, long start);
}

/// <summary>A request of the load generator.</summary>
/// <param name="Start">The timestamp from which its latency is measured.</param>
/// <param name="Key">The index of its key in the <see cref="Dataset"/>.</param>
/// <param name="IsPut">Whether it is a write.</param>
/// <param name="Redirections">The number of times that it has been redirected.</param>
internal readonly record struct LoadRequest(long Start, int Key, bool IsPut, byte Redirections = 0);
