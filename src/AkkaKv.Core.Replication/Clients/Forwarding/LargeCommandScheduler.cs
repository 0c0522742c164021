using System.Diagnostics.CodeAnalysis;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Decides when this server's large commands enter the log, and under which limits. Resubmitted commands (rule R27) and uploads (rule R28)
/// have separate queues, so that an upload, which usually executes in milliseconds, never waits for a series of commands that take seconds.
/// All times are <see cref="ServiceClock"/> times.
/// </summary>
internal sealed class LargeCommandScheduler
{
    private readonly ReplicationSettings _settings;
    private readonly LargeCommandThrottle _commandThrottle = new();
    private readonly LargeCommandThrottle _uploadThrottle = new();
    private readonly LargeCommandQueue _commands;
    private readonly UploadQueue _uploads;
    private long _clusterMemoryBytesMax;

    public LargeCommandScheduler(ReplicationSettings settings, StoreRules rules)
    {
        _settings = settings;
        _commands = new LargeCommandQueue(_commandThrottle);
        _uploads = new UploadQueue(settings, rules, _uploadThrottle);
    }

    /// <summary>The number of servers, each of which may submit large commands.</summary>
    public int Servers
    {
        set => _commandThrottle.Servers = _uploadThrottle.Servers = value;
    }

    /// <summary>False if <c>max-command-time</c> allows no more than the ordinary budget, so that nothing is resubmitted.</summary>
    public bool IsEnabled => _settings.CommandTimeMax > LargeCommandLimits.OrdinaryTime;

    /// <summary>The number of waiting requests, including an upload that has begun.</summary>
    public int Count => _commands.Count + _uploads.Count;

    /// <summary>The bytes of the waiting requests.</summary>
    public long Bytes => _commands.Bytes + _uploads.Bytes;

    /// <inheritdoc cref="UploadQueue.Committing"/>
    public ClientRequest? Committing => _uploads.Committing;

    /// <summary>The earliest time at which <see cref="TryBegin"/> returns a request.</summary>
    public Instant NextStart => Instant.Min(_commands.NextStart, _uploads.NextStart);

    /// <summary>The smallest <c>max-command-memory</c> of all servers.</summary>
    public long MemoryBytesMax => MemoryFigures.SmallerMax(_settings.CommandMemoryBytesMax, _clusterMemoryBytesMax);

    /// <summary>Returns true if a request is too long for one entry. Clients send a long command in a request of its own.</summary>
    public bool NeedsUpload(ClientRequest request) =>
        request.Count == 1 && request.Commands.Length > _settings.UploadChunkBytes * 5L / 4;

    public void Add(ClientRequest request)
    {
        if (NeedsUpload(request)) _uploads.Add(request);
        else _commands.Add(request);
    }

    /// <summary>Records the smallest memory limit of all servers, as the leader announces it; 0 if it is unknown.</summary>
    public void OnClusterLimit(long memoryBytesMax) => _clusterMemoryBytesMax = memoryBytesMax;

    /// <inheritdoc cref="LargeCommandThrottle.OnOtherWrite"/>
    public void OnOtherWrite()
    {
        _commandThrottle.OnOtherWrite();
        _uploadThrottle.OnOtherWrite();
    }

    /// <summary>Records that a large command of any server was applied. Each queue pauses only for commands of its own kind.</summary>
    public void OnApplied(Instant now, TimeSpan took, bool wasUploaded) =>
        (wasUploaded ? _uploadThrottle : _commandThrottle).OnApplied(now, took);

    /// <summary>Returns the next request that may start: a resubmitted one, or a part of an upload.</summary>
    public bool TryBegin(KeyValueState state, Instant now, [NotNullWhen(true)] out ClientRequest? request)
    {
        request = null;
        if (Count == 0) return false;
        var limits = new LargeCommandLimits(LargeCommandLimits.WorkOf(_settings.CommandTimeMax), MemoryBytesMax);
        return _uploads.TryBegin(limits, state.AppliedIndex, now, out request)
            || _commands.TryBegin(limits, state.Features, now, out request);
    }

    /// <inheritdoc cref="UploadQueue.BeginDrop"/>
    public ClientRequest? BeginDrop(Instant now) => _uploads.BeginDrop(now);

    /// <summary>Returns true if a request came from <see cref="TryBegin"/> or <see cref="BeginDrop"/>, and has no reply yet.</summary>
    public bool IsInFlight(ClientRequest request) => _commands.IsInFlight(request) || _uploads.IsInFlight(request);

    /// <summary>Returns true if a request in flight is a chunk, a commit or a drop.</summary>
    public bool IsPartOfUpload(ClientRequest request) => _uploads.IsInFlight(request);

    /// <summary>Handles the reply to a request in flight, and replies to its client if that is due.</summary>
    public void OnReply(ClientRequest request, ClientReply reply)
    {
        if (_commands.IsInFlight(request)) _commands.OnReply(reply);
        else _uploads.OnReply(request, reply);
    }

    /// <summary>Refuses the requests that match and cannot take effect yet, and returns their number.</summary>
    public int Refuse(Predicate<ClientRequest> match, ReplyStatus status) =>
        _uploads.Refuse(match, status) + _commands.Refuse(match, status);
}
