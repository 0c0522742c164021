using System.Diagnostics.CodeAnalysis;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Requests that are too long for one entry (rule R28). They are uploaded one at a time, because the state has one buffer for each server.
/// </summary>
internal sealed class UploadQueue(ReplicationSettings settings, StoreRules rules, LargeCommandThrottle throttle)
{
    private readonly WaitingRequests _waiting = new();
    private OutgoingUpload? _current;
    private long _lastId;

    /// <summary>The request in flight that drops an abandoned buffer. It would also drop that of an upload which overtook it.</summary>
    private ClientRequest? _drop;
    private Instant _droppedAt = Instant.LongAgo;

    /// <summary>The number of waiting requests, including the one that is being uploaded.</summary>
    public int Count => _waiting.Count + (_current is null ? 0 : 1);

    /// <summary>The bytes of the requests whose upload has not begun.</summary>
    public long Bytes => _waiting.Bytes;

    /// <summary>The uploaded request whose commit is in flight; null if there is none.</summary>
    public ClientRequest? Committing => _current is { IsCommitting: true } ? _current.Request : null;

    /// <summary>The earliest start of the next chunk or commit; never if there is none, or if it must wait for a reply.</summary>
    public Instant NextStart =>
        _current is { HasNext: true } ? default : IsIdle && _waiting.Count > 0 ? throttle.NextStart : Instant.Never;

    private bool IsIdle => _current is null && _drop is null;

    public void Add(ClientRequest request) => _waiting.Add(request);

    /// <summary>Returns the next chunk or commit if it may start.</summary>
    /// <param name="applied">The last entry that this replica has applied.</param>
    public bool TryBegin(LargeCommandLimits limits, LogIndex applied, Instant now, [NotNullWhen(true)] out ClientRequest? part)
    {
        if (IsIdle && _waiting.Count > 0 && throttle.MayStart(now))
            _current = new OutgoingUpload(settings, rules, _waiting.Take(), ++_lastId, applied.Next, limits);
        part = _current is { HasNext: true } ? _current.Next() : null;
        return part is not null;
    }

    /// <summary>
    /// Returns a request that drops the buffer which the state holds for this server; null if an upload still uses it, or if such a request
    /// was made recently.
    /// </summary>
    public ClientRequest? BeginDrop(Instant now)
    {
        if (!IsIdle || now < _droppedAt + settings.RetryInterval || !rules.DropsAbandonedUploads) return null;
        var writer = new OperationWriter();
        UploadChunk.WriteDrop(writer, ++_lastId);
        _droppedAt = now;
        return _drop = new ClientRequest(writer.Take(), 1, new NoClient());
    }

    public bool IsInFlight(ClientRequest part) => ReferenceEquals(part, _drop) || _current?.IsInFlight(part) == true;

    /// <summary>Handles the reply to a chunk, commit or drop in flight.</summary>
    public void OnReply(ClientRequest part, ClientReply reply)
    {
        if (ReferenceEquals(part, _drop))
        {
            _drop = null;
            _waiting.RefuseAllIfUnavailable(reply.Status);
            return;
        }

        var wasAnswered = _current!.IsAnswered;
        _current.OnReply(part, reply);
        if (_current.IsFinished) _current = null;
        if (!wasAnswered) _waiting.RefuseAllIfUnavailable(reply.Status);
    }

    /// <summary>Refuses the requests that match and whose commit has not begun, and returns their number.</summary>
    public int Refuse(Predicate<ClientRequest> match, ReplyStatus status)
    {
        if (_current is not { IsCommitting: false, Request: { } request } || !match(request)) return _waiting.Refuse(match, status);
        _current.Answer(new ClientReply(status, default));
        if (_current.IsFinished) _current = null;
        return 1 + _waiting.Refuse(match, status);
    }

    private sealed class NoClient : IClientReplySink
    {
        public void OnReply(ClientReply reply)
        {
        }
    }
}
