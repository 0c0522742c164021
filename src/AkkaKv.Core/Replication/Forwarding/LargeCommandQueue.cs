using System.Diagnostics.CodeAnalysis;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Requests that wait to be executed as large commands: their first command exceeded the ordinary budget (rule R27), or is so long that it
/// must be uploaded (rule R28). A server has one in flight at a time. While other clients write, it rests for as long as the large commands
/// of all servers have run, so that they get at most half of the time. All times are <see cref="ServiceClock"/> times.
/// </summary>
internal sealed class LargeCommandQueue(ReplicationSettings settings, ProtocolRules rules)
{
    private readonly List<ClientRequest> _waiting = [];
    private ClientRequest? _inFlight;

    /// <summary>The upload that has begun; <see cref="_inFlight"/> is then its current request, or null between two of them.</summary>
    private OutgoingUpload? _upload;
    private long _uploads;

    /// <summary>True if the client of the request in flight already has its reply.</summary>
    private bool _isAnswered;
    private Instant _restsUntil = new(long.MinValue / 2);
    private bool _haveOthersWritten;
    private long _clusterMemoryBytesMax;

    /// <summary>False if <c>max-command-time</c> allows no more than the ordinary budget.</summary>
    public bool IsEnabled => settings.CommandTimeMax > LargeCommandLimits.OrdinaryTime;

    /// <summary>The number of waiting requests, including an upload that has begun.</summary>
    public int Count => _waiting.Count + (_upload is null ? 0 : 1);

    /// <summary>The bytes of the waiting requests.</summary>
    public long Bytes { get; private set; }

    /// <summary>The part of <see cref="Bytes"/> that waits to be uploaded.</summary>
    public long UploadBytes { get; private set; }

    /// <summary>The uploaded request whose commit is in flight; null if there is none.</summary>
    public ClientRequest? Committing => _upload is { IsCommitting: true } ? _upload.Request : null;

    /// <summary>The earliest start of the next request; never if there is none, or while one is in flight.</summary>
    public Instant NextStart => Count == 0 || _inFlight is not null ? Instant.Never : MustRest ? _restsUntil : default;

    private bool MustRest => _haveOthersWritten && _upload is null;

    private long MemoryBytesMax => MemoryFigures.SmallerMax(settings.CommandMemoryBytesMax, _clusterMemoryBytesMax);

    /// <summary>Returns true if a request is too long for one entry. Clients send a long command in a request of its own.</summary>
    public bool NeedsUpload(ClientRequest request) =>
        request.Count == 1 && request.Commands.Length > settings.UploadChunkBytes * 5L / 4;

    public void Add(ClientRequest request)
    {
        _waiting.Add(request);
        CountBytes(request, 1);
    }

    /// <summary>Queues a request that <see cref="NeedsUpload"/>, or refuses it if there is not enough memory.</summary>
    public void AddUpload(ClientRequest request)
    {
        var length = request.Commands.Length;
        if (length > Math.Min(MemoryBytesMax, Limits.UploadBytesMax))
            request.Sink.OnReply(new ClientReply(ReplyStatus.Committed, LargeCommandBudget.MemoryErrorReply));
        else if (UploadBytes + length > settings.CommandMemoryBytesMax + Limits.PendingRequestBytesMax)
            request.Sink.OnReply(new ClientReply(ReplyStatus.Busy, default));
        else
            Add(request);
    }

    /// <summary>Records the smallest memory limit of all servers, as the leader announces it; 0 if it is unknown.</summary>
    public void OnClusterLimit(long memoryBytesMax) => _clusterMemoryBytesMax = memoryBytesMax;

    /// <summary>Records that an ordinary write was applied.</summary>
    public void OnOtherWrite() => _haveOthersWritten = true;

    /// <summary>Records that a large command of any server was applied.</summary>
    public void OnApplied(Instant now, TimeSpan took)
    {
        _restsUntil = (_haveOthersWritten ? Instant.Max(_restsUntil, now) : now) + took;
        _haveOthersWritten = false;
    }

    /// <summary>
    /// Returns the next request if it may start: a part of an upload, or a waiting request with the prefix that carries its limits.
    /// </summary>
    /// <param name="applied">The last entry that this replica has applied.</param>
    public bool TryBegin(LogIndex applied, Instant now, [NotNullWhen(true)] out ClientRequest? request)
    {
        request = null;
        if (Count == 0 || _inFlight is not null || (MustRest && now < _restsUntil)) return false;
        request = _inFlight = _upload?.Next() ?? BeginWaiting(applied);
        return true;
    }

    /// <summary>Returns true if a request is the one in flight.</summary>
    public bool IsInFlight(ClientRequest request) => request == _inFlight;

    /// <summary>Handles the reply to the request in flight. Returns the reply for its client; null if none is due.</summary>
    public ClientReply? End(ClientReply reply)
    {
        var final = _isAnswered ? null : _upload is null ? reply : _upload.OnReply(reply);
        (_inFlight, _isAnswered) = (null, false);
        if (final is not null) _upload = null;
        return final;
    }

    /// <summary>Removes and returns the requests that match and cannot take effect any more. The caller replies to them.</summary>
    public List<ClientRequest> RemoveWhere(Predicate<ClientRequest> match)
    {
        var taken = _waiting.FindAll(match);
        _waiting.RemoveAll(match);
        foreach (var request in taken) CountBytes(request, -1);
        if (_upload is not { IsCommitting: false } upload || !match(upload.Request)) return taken;
        (_upload, _isAnswered) = (null, _inFlight is not null);
        return [upload.Request, .. taken];
    }

    private ClientRequest BeginWaiting(LogIndex applied)
    {
        var original = _waiting[0];
        _waiting.RemoveAt(0);
        CountBytes(original, -1);
        var limits = new LargeCommandLimits(LargeCommandLimits.WorkOf(settings.CommandTimeMax), MemoryBytesMax);
        if (NeedsUpload(original))
        {
            // Storing the command's own bytes does not count toward max-command-time.
            limits = limits with { WorkBytes = Math.Min(limits.WorkBytes + original.Commands.Length, LargeCommandLimits.WorkBytesMax) };
            _upload = new OutgoingUpload(settings, rules, original, ++_uploads, applied.Next, limits);
            return _upload.Next();
        }

        var writer = new OperationWriter();
        LargeCommand.Write(writer, limits);
        return new ClientRequest((byte[])[.. writer.Written, .. original.Commands.Span], original.Count + 1, original.Sink);
    }

    private void CountBytes(ClientRequest request, int sign)
    {
        Bytes += sign * request.Commands.Length;
        if (NeedsUpload(request)) UploadBytes += sign * request.Commands.Length;
    }
}
