using System.Diagnostics.CodeAnalysis;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;

namespace AkkaKv.Core.Replication;

/// <summary>
/// The requests that need memory and wait for eviction to catch up (rule R23). They have not been sent. Every server derives its room from
/// the applied state alone, so all find room at the same entries, and none starves. A server whose search indexes lag finds it a little
/// earlier or later. All times are <see cref="ServiceClock"/> times.
/// </summary>
internal sealed class EvictionQueue(ReplicationSettings settings, ProtocolRules rules, RequestForwarder forwarder)
{
    /// <summary>While keys are being evicted, requests fail if none has been released for this many request timeouts.</summary>
    private const int TimeoutsMax = 12;

    /// <summary>As in the forwarder, short and long requests have their own queues, so that neither kind holds up the other.</summary>
    private readonly WaitingRequests _short = new();
    private readonly WaitingRequests _long = new();
    private readonly BacklogCeilings _ceilings = new(rules);

    /// <summary>Null if eviction cannot help, so that no request waits.</summary>
    private EvictionBacklog? _backlog;

    /// <summary>When eviction or expiry last freed memory.</summary>
    private Instant _freedAt = Instant.LongAgo;

    /// <summary>When a request was last released, began to wait in an empty queue, or waited for an upload.</summary>
    private Instant _movedAt = Instant.LongAgo;

    /// <summary>True while a leader serves. Otherwise room comes only from timeouts, which must not extend the deadline.</summary>
    private bool _hasLeader;

    /// <summary>The number of servers, which share the room.</summary>
    public int Servers { get; set; } = 1;

    public int Count => _short.Count + _long.Count;

    /// <summary>The time at which the waiting requests fail, unless eviction makes progress.</summary>
    public Instant Deadline => Count == 0
        ? Instant.Never
        : Instant.Min(Instant.Max(_movedAt, _freedAt) + settings.RequestTimeout, _movedAt + (settings.RequestTimeout * TimeoutsMax));

    /// <summary>With paced eviction an upload counts in full, because a second large write beside it would hold up short ones.</summary>
    private long UploadBytes => _backlog is { IsPaced: true } ? forwarder.LargeCommands.GrowingUploadBytes : 0;

    /// <summary>Returns true while a request may be later than its timeout because it has waited here.</summary>
    public bool IsDelaying(Instant now) => Count > 0 || now < _movedAt + settings.RequestTimeout;

    /// <summary>Records the current backlog, on which the other methods decide.</summary>
    public void Observe(EvictionBacklog? backlog, bool hasLeader, Instant now)
    {
        var previous = _backlog;
        (_backlog, _hasLeader) = (backlog, hasLeader);
        if (backlog is not { } next) return;
        if (previous is not { } last)
        {
            _ceilings.Begin(next);
            return;
        }

        if (next.FreedSince(last) != (0, 0)) _freedAt = now;

        // The wait for an upload is bounded: the upload has its own timeouts, and the next one that needs memory must queue here.
        if (hasLeader && UploadBytes > 0) _movedAt = now;
        _ceilings.Follow(last, next);
    }

    /// <summary>Takes a request that must wait, or refuses it if too many do. Returns false if it may be sent now.</summary>
    public bool TryHold(ClientRequest request, Instant now)
    {
        var length = request.Commands.Length;
        var queue = length > Limits.ShortRequestBytesMax ? _long : _short;
        if (!rules.WaitsForEviction(isBehind: queue.Count > 0 || !HasRoom(queue)) || !MayGrow(request.Commands.Span)) return false;
        if (Count >= Limits.PendingRequestsMax || (queue.Count > 0 && queue.Bytes + length > settings.LongRequestBytesMax))
        {
            request.Sink.OnReply(new ClientReply(ReplyStatus.Busy, default));
            return true;
        }

        if (Count == 0) _movedAt = now;
        queue.Add(request);
        return true;
    }

    /// <summary>Returns the next request that may be sent. The caller passes it to the forwarder before it calls again.</summary>
    public bool TryRelease(Instant now, [NotNullWhen(true)] out ClientRequest? request)
    {
        request = _short.Count > 0 && HasRoom(_short) ? _short.Take() : _long.Count > 0 && HasRoom(_long) ? _long.Take() : null;
        if (request is not null && _hasLeader) _movedAt = now;
        return request is not null;
    }

    /// <summary>Refuses the requests that contain a command with one of the flags, and returns their number.</summary>
    public int Refuse(CommandFlags flags, ReplyStatus status) =>
        Refuse(request => new OperationReader().AnyIs(request.Commands.Span, flags), status);

    public void RefuseAll(ReplyStatus status) => Refuse(static _ => true, status);

    /// <summary>Returns true if one of the commands must wait for eviction when there is no room.</summary>
    public static bool MayGrow(ReadOnlySpan<byte> commands)
    {
        for (var reader = new OperationReader(); reader.TryRead(ref commands, out var command);)
            if (MayGrow(command)) return true;
        return false;
    }

    private int Refuse(Predicate<ClientRequest> match, ReplyStatus status) => _short.Refuse(match, status) + _long.Refuse(match, status);

    /// <summary>Other servers may have as much in flight. The next request may exceed the room, so that any size gets its turn.</summary>
    private bool HasRoom(WaitingRequests queue)
    {
        var inFlight = queue == _short ? forwarder.ShortBytes : forwarder.Bytes - forwarder.ShortBytes + UploadBytes;
        return _backlog is not { } backlog || backlog.Bytes + (inFlight * Servers) <= (queue == _short ? _ceilings.Short : _ceilings.Long);
    }

    /// <summary>A lock does not wait, because a late renewal loses it.</summary>
    private static bool MayGrow(in OperationFrame command)
    {
        if (command.Operation is ScriptOperation script)
            return script.Is(CommandFlags.Write) && !LockReserve.IsLockCommand(script, command.Arguments);
        foreach (var inner in command.Operation.InnerCommandsOf(command.Arguments))
            if (MayGrow(inner)) return true;
        return command.Operation.Is(CommandFlags.DenyOutOfMemory);
    }
}
