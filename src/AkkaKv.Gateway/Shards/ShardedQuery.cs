using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Search;
using AkkaKv.Core.Search;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Shards;

/// <summary>
/// One client's query while it asks the shards: sends the rounds of a <see cref="PartCollector"/>. Replies arrive on any thread, while the
/// client is suspended. Otherwise it is used by the thread that owns the <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class ShardedQuery(CommandContext context) : IDisposable
{
    private const string BusyError = "TRYAGAIN the results of other queries take all of this server's max-command-memory";

    private readonly Lock _lock = new();
    private int _pending;
    private long _heldBytes;
    private bool _isEnded;

    /// <summary>The error if a part has found no room; otherwise null.</summary>
    private string? _memoryError;

    /// <summary>What the next round goes by. It may be outdated, because every shard checks the index and its slots.</summary>
    public (ShardState Shard, ListedIndex Index) Target { get; set; }

    public PartCollector Parts { get; } = new();

    /// <summary>The error for the client if <see cref="NextRound"/> returns null.</summary>
    public string Error => _memoryError ?? Parts.Error;

    /// <summary>Begins a round. The connection gets <see cref="ClientSignals.Resume"/> when all shards have replied or failed.</summary>
    public void Ask(RequestArguments command)
    {
        var (request, shards) = Parts.BeginRound(Target.Shard.Directory, Target.Index, command);
        _pending = shards.Count;
        foreach (var shard in shards)
        {
            if (context.Gateway.Settings.ShardLinks is { } links)
                links.Query(shard, request, reply => Receive(shard, reply));
            else
                Receive(shard, null);
        }
    }

    /// <inheritdoc cref="PartCollector.NextRound"/>
    public long? NextRound(long now) => _memoryError is null ? Parts.NextRound(now, context.Gateway.Settings.RequestTimeout) : null;

    /// <summary>Releases the memory of the parts, and ignores those that are still on their way.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isEnded = true;
            Hold(0);
        }
    }

    private void Receive(int shard, RespValue? reply)
    {
        lock (_lock)
        {
            if (_isEnded)
                return;
            var (needed, limit) = (Parts.Bytes + (reply?.Bytes.Length ?? 0), context.Gateway.LargeReadBytesMax);
            if (Hold(needed) <= limit)
                Parts.Add(shard, reply);
            else
                _memoryError ??= needed > limit ? LargeCommandBudget.MemoryError : BusyError;
            Hold(Parts.Bytes);
            if (--_pending > 0)
                return;
        }

        context.Client.Connection.Signal(ClientSignals.Resume);
    }

    /// <summary>Sets this query's share of the memory of all parts at this server, and returns that memory.</summary>
    private long Hold(long bytes)
    {
        (var change, _heldBytes) = (bytes - _heldBytes, bytes);
        return context.Gateway.AddPartBytes(change);
    }
}
