using System.Collections.Immutable;
using System.Net;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Targets;

/// <summary>A store under test: its server processes and its client protocol.</summary>
internal abstract class Target : IAsyncDisposable
{
    /// <summary>The time that a server may take to load its data. Ten million keys can take minutes.</summary>
    protected static readonly TimeSpan LoadTimeout = TimeSpan.FromMinutes(15);

    public abstract string Name { get; }

    /// <summary>The version of the running servers.</summary>
    public abstract string Version { get; }

    /// <summary>The durability and consistency of the store in this configuration.</summary>
    public abstract string Guarantees { get; }

    /// <summary>The endpoints that client connections are spread over.</summary>
    public abstract ImmutableArray<IPEndPoint> Servers { get; }

    /// <summary>Returns the endpoint for single-server workloads. It must serve reads as fast as any other.</summary>
    public virtual Task<IPEndPoint> SingleServerAsync() => Task.FromResult(Servers[^1]);

    /// <summary>Whether a connection can have several requests in flight. If not, workloads use more connections instead.</summary>
    public virtual bool CanPipeline => true;

    /// <summary>The server processes.</summary>
    public abstract IEnumerable<ChildProcess> Processes { get; }

    /// <summary>Creates the protocol state of one connection for string commands.</summary>
    public abstract WireProtocol Wire(Dataset data);

    /// <summary>Creates a client for collection commands, or returns null if the store has no collections.</summary>
    public virtual WireProtocol? Wire(Dataset data, CollectionCommands commands) => null;

    /// <summary>Creates a client that omits per-write replica confirmation (Redis's WAIT), which would serialize a pipeline.</summary>
    public virtual WireProtocol? BulkWire(Dataset data, CollectionCommands? commands) =>
        commands is null ? Wire(data) : Wire(data, commands);

    /// <summary>Waits for asynchronous replication to finish, so that it does not use CPU time during the next measurement.</summary>
    public virtual Task DrainAsync() => Task.CompletedTask;

    public abstract ValueTask DisposeAsync();
}
