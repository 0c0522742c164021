using System.Diagnostics.CodeAnalysis;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Requests whose first command exceeded the ordinary budget, and that wait to be resubmitted as large commands (rule R27). A server has
/// one in flight at a time. While other clients write, it rests for as long as the large commands of all servers have run, so that they get
/// at most half of the time. All times are <see cref="ServiceClock"/> times.
/// </summary>
internal sealed class LargeCommandQueue(ReplicationSettings settings)
{
    private readonly List<ClientRequest> _waiting = [];
    private ClientRequest? _inFlight;
    private Instant _restsUntil = new(long.MinValue / 2);
    private bool _haveOthersWritten;
    private long _clusterMemoryBytesMax;

    /// <summary>False if <c>max-command-time</c> allows no more than the ordinary budget.</summary>
    public bool IsEnabled => settings.CommandTimeMax > LargeCommandLimits.OrdinaryTime;

    /// <summary>The number of waiting requests.</summary>
    public int Count => _waiting.Count;

    /// <summary>The bytes of the waiting requests.</summary>
    public long Bytes { get; private set; }

    /// <summary>The earliest start of the next request; never if there is none, or while one is in flight.</summary>
    public Instant NextStart => Count == 0 || _inFlight is not null ? Instant.Never : _haveOthersWritten ? _restsUntil : default;

    public void Add(ClientRequest request)
    {
        _waiting.Add(request);
        Bytes += request.Commands.Length;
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

    /// <summary>Dequeues the next request if it may start, and returns it with the prefix that carries its limits.</summary>
    public bool TryBegin(Instant now, [NotNullWhen(true)] out ClientRequest? request)
    {
        request = null;
        if (Count == 0 || _inFlight is not null || (_haveOthersWritten && now < _restsUntil)) return false;
        var original = _waiting[0];
        _waiting.RemoveAt(0);
        Bytes -= original.Commands.Length;

        var memory = MemoryFigures.SmallerMax(settings.CommandMemoryBytesMax, _clusterMemoryBytesMax);
        var writer = new OperationWriter();
        LargeCommand.Write(writer, new LargeCommandLimits(LargeCommandLimits.WorkOf(settings.CommandTimeMax), memory));
        byte[] commands = [.. writer.Written, .. original.Commands.Span];
        request = _inFlight = new ClientRequest(commands, original.Count + 1, original.Sink);
        return true;
    }

    /// <summary>Returns true if a request is the one in flight.</summary>
    public bool IsInFlight(ClientRequest request) => request == _inFlight;

    /// <summary>Records that the request in flight has its reply.</summary>
    public void End() => _inFlight = null;

    /// <summary>Removes and returns the waiting requests that match.</summary>
    public List<ClientRequest> RemoveWhere(Predicate<ClientRequest> match)
    {
        var taken = _waiting.FindAll(match);
        _waiting.RemoveAll(match);
        Bytes -= taken.Sum(static request => (long)request.Commands.Length);
        return taken;
    }
}
