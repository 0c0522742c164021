using System.Collections.Immutable;
using System.Net;

namespace AkkaKv.Benchmarks.Targets;

/// <summary>A store that replaces a failed leader by itself. Servers are identified by their index.</summary>
internal interface IFailoverTarget
{
    /// <summary>A write without a reply fails after this time, which is longer than the stores' own timeouts.</summary>
    static TimeSpan WriteTimeout => TimeSpan.FromSeconds(8);

    string Name { get; }

    ImmutableArray<IPEndPoint> Servers { get; }

    ChildProcess this[int server] { get; }

    /// <summary>Waits for a leader and returns its index.</summary>
    Task<int> FindLeaderAsync();

    /// <summary>Kills a server if it is still running, starts it, and waits until it is ready.</summary>
    Task RestartAsync(int server);

    /// <summary>Sends one write, which does not wait for any earlier one. Returns whether it succeeded.</summary>
    Task<bool> TryWriteAsync(int server);
}
