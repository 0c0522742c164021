using System.Diagnostics.CodeAnalysis;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Requests whose first command exceeded the ordinary budget, and is resubmitted as a large one (rule R27). One is in flight at a time.
/// </summary>
internal sealed class LargeCommandQueue(LargeCommandThrottle throttle)
{
    /// <summary>Below feature level 7, a query may hold this many times the memory that it is charged for.</summary>
    private const int UnchargedFactor = 8;

    private readonly WaitingRequests _waiting = new();
    private ClientRequest? _inFlight;

    /// <summary>The number of waiting requests.</summary>
    public int Count => _waiting.Count;

    /// <summary>The bytes of the waiting requests.</summary>
    public long Bytes => _waiting.Bytes;

    /// <summary>The earliest start of the next request; never if there is none, or while one is in flight.</summary>
    public Instant NextStart => Count == 0 || _inFlight is not null ? Instant.Never : throttle.NextStart;

    public void Add(ClientRequest request) => _waiting.Add(request);

    /// <summary>Returns the next request if it may start, with the prefix that carries its limits.</summary>
    public bool TryBegin(LargeCommandLimits limits, Features features, Instant now, [NotNullWhen(true)] out ClientRequest? request)
    {
        request = null;
        if (Count == 0 || _inFlight is not null || !throttle.MayStart(now)) return false;
        var (original, prefix) = (_waiting.Take(), new OperationWriter());
        if (!features.ChargesTemporaryMemory && BeginsWithQuery(original))
            limits = limits with { MemoryBytes = limits.MemoryBytes / UnchargedFactor };
        LargeCommand.Write(prefix, limits);
        request = _inFlight = new ClientRequest((byte[])[.. prefix.Written, .. original.Commands.Span], original.Count + 1, original.Sink);
        return true;
    }

    public bool IsInFlight(ClientRequest request) => request == _inFlight;

    /// <summary>Passes the reply to the request in flight on to its client.</summary>
    public void OnReply(ClientReply reply)
    {
        _inFlight!.Sink.OnReply(reply);
        _inFlight = null;
        _waiting.RefuseAllIfUnavailable(reply.Status);
    }

    /// <inheritdoc cref="WaitingRequests.Refuse"/>
    public int Refuse(Predicate<ClientRequest> match, ReplyStatus status) => _waiting.Refuse(match, status);

    private static bool BeginsWithQuery(ClientRequest request)
    {
        var commands = request.Commands.Span;
        return new OperationReader().TryRead(ref commands, out var first) && MemoryDemand.UsesDerivedState(first);
    }
}
