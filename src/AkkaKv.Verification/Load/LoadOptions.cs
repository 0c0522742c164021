using System.Collections.Immutable;
using System.Net;
using AkkaKv.RespClient;

namespace AkkaKv.Verification.Load;

/// <summary>The options for one run of the load generator.</summary>
internal sealed record LoadOptions
{
    /// <summary>The servers, to which connections are assigned round-robin.</summary>
    public required ImmutableArray<IPEndPoint> Servers { get; init; }

    /// <summary>The slots of a store in cluster mode, whose servers replace <see cref="Servers"/>; null for any other store.</summary>
    public SlotTable? Slots { get; init; }

    /// <summary>The number of connections; in cluster mode, to each shard.</summary>
    public int Connections { get; init; } = 64;

    /// <summary>The pipeline depth: the number of requests in flight per connection; in cluster mode, per client.</summary>
    public int Depth { get; init; } = 1;

    /// <summary>
    /// Whether a closed loop sends <see cref="Depth"/> requests at once and waits for all replies, like a client library's pipeline.
    /// Otherwise each reply makes room for the next request.
    /// </summary>
    public bool IsBatched { get; init; }

    /// <summary>The percentage of requests that are writes.</summary>
    public int PutPercent { get; init; } = 100;

    public Distribution Distribution { get; init; }

    /// <summary>How long requests are sent before the measurement starts.</summary>
    public TimeSpan WarmUp { get; init; } = TimeSpan.FromSeconds(2);

    public TimeSpan Duration { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Requests per second, scheduled regardless of replies (open loop); 0 to send a new request after each reply (closed loop).
    /// </summary>
    public int Rate { get; init; }

    /// <summary>The number of worker threads, which divide the connections among them.</summary>
    public int Threads { get; init; } = 1;

    /// <summary>
    /// Whether to write each key once, in order, and then stop. A fill ignores <see cref="Duration"/> and <see cref="WarmUp"/>.
    /// </summary>
    public bool IsFill { get; init; }

    /// <summary>The latency above which a request is reported as a stall.</summary>
    public TimeSpan StallThreshold { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>Receives a progress line every second; null for none.</summary>
    public TextWriter? Progress { get; init; }
}
