using AkkaKv.Core;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Search;

/// <summary>
/// One client's query while it asks the shards: sends the rounds of a <see cref="PartCollector"/>. Replies arrive on any thread, while the
/// client is suspended. Otherwise it is used by the thread that owns the <see cref="CommandProcessor"/>.
/// </summary>
/// <remarks>
/// The size of a result is unknown until it arrives, so a query first asks without a permit. If its parts do not fit, it drops them and
/// starts over in the queue of <see cref="PartMemory.LargeQueries"/>.
/// </remarks>
internal sealed class ShardedQuery(CommandContext context, PartMemory memory, int dialect) : IDisposable
{
    private const string BusyError = "TRYAGAIN the results of other queries take all of this server's max-command-memory";

    /// <summary>A query of up to this size may use all memory for parts, so that it does not queue behind large ones.</summary>
    private const int SmallBytesMax = 64 * 1024;

    /// <summary>Other queries without the permit share this fraction of that memory. The rest is for the one that has it.</summary>
    private const int SharedFraction = 4;

    /// <summary>A query that has queued for longer fails when its turn comes, so that a slow shard cannot make the queue grow.</summary>
    private const int QueuedMillisecondsMax = 30_000;

    private readonly Lock _lock = new();
    private readonly Permit _permit = new(memory.LargeQueries, context.Client.Connection);
    private bool _needsPermit;
    private int _pending;
    private long _heldBytes;
    private bool _isEnded;

    /// <summary>True if the parts were dropped because they did not fit into the <see cref="PartMemory"/>.</summary>
    private bool _areDropped;

    /// <summary>The error if the parts would not fit even without other queries; otherwise null.</summary>
    private string? _tooLargeError;

    /// <summary>
    /// The shard state and the index that the next round uses. They may be outdated, because every shard checks both again.
    /// </summary>
    public (ShardState Shard, ListedIndex Index) Target { get; set; }

    public PartCollector Parts { get; private set; } = new() { DefaultDialect = dialect };

    /// <summary>The error for the client if <see cref="NextRound"/> returns null.</summary>
    public string Error => _areDropped ? _tooLargeError ?? BusyError : Parts.Error;

    /// <summary>Returns false if the client must suspend before <see cref="Ask"/>. It then holds the permit when it is resumed.</summary>
    public bool TryAdmit(long now)
    {
        context.Timer.Restart(WaitReason.Shards, now);
        return !_needsPermit || _permit.TryAcquire();
    }

    /// <summary>Returns the error for a query that has waited too long for the permit; otherwise null.</summary>
    public string? CheckQueueTime(long now, bool mayWait) =>
        mayWait && context.Timer.Elapsed(WaitReason.Shards, now) < QueuedMillisecondsMax ? null : BusyError;

    public void ReleasePermit() => _permit.Release();

    /// <summary>Begins a round. The connection gets <see cref="ClientSignals.Resume"/> when all shards have replied or failed.</summary>
    public void Ask(RequestArguments command)
    {
        Invariant.Holds(_pending == 0 && (_permit.IsHeld || !_needsPermit));
        var (request, shards) = Parts.BeginRound(Target.Shard.Directory, Target.Index, command);
        _pending = shards.Count;
        foreach (var shard in shards)
        {
            if (context.Settings.ShardLinks is { } links)
                links.Query(shard, request, reply => Receive(shard, reply));
            else
                Receive(shard, null);
        }
    }

    /// <inheritdoc cref="PartCollector.NextRound"/>
    public long? NextRound(long now)
    {
        if (!_areDropped)
            return Parts.NextRound(now, context.Settings.RequestTimeout);
        if (_needsPermit || _tooLargeError is not null)
            return null;
        _needsPermit = true;
        _areDropped = false;
        return now;
    }

    /// <summary>Releases the memory of the parts, and ignores those that are still on their way.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isEnded = true;
            Hold(0);
        }

        ReleasePermit();
    }

    private void Receive(int shard, RespValue? reply)
    {
        lock (_lock)
        {
            if (_isEnded)
                return;
            if (!_areDropped)
                Add(shard, reply);
            if (--_pending > 0)
                return;
        }

        context.Client.Connection.Signal(ClientSignals.Resume);
    }

    /// <summary>Keeps a part if there is room for it, and otherwise drops all parts.</summary>
    private void Add(int shard, RespValue? reply)
    {
        var needed = Parts.Bytes + (reply?.Bytes.Length ?? 0);
        var limit = memory.BytesMax;
        if (Hold(needed) <= (_needsPermit || needed <= SmallBytesMax ? limit : limit / SharedFraction))
        {
            Parts.Add(shard, reply);
        }
        else
        {
            Parts = new PartCollector { DefaultDialect = Parts.DefaultDialect };
            _areDropped = true;
            _tooLargeError = needed > limit ? memory.TooLargeError(needed) : null;
        }

        Hold(Parts.Bytes);
    }

    /// <summary>Sets this query's share of the memory of all parts at this server, and returns that memory.</summary>
    private long Hold(long bytes)
    {
        var change = bytes - _heldBytes;
        _heldBytes = bytes;
        return memory.Add(change);
    }
}
