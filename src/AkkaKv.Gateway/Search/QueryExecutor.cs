using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Search;

/// <summary>
/// Does what one client's search commands need beyond an ordinary read or write: waits for an index or a vector graph, asks the other
/// shards, and opens cursors. Used by the thread that owns the <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class QueryExecutor(CommandContext context, SearchService search) : IDisposable
{
    /// <summary>The longest wait for an index: about the build of a million documents.</summary>
    private const int IndexMillisecondsMax = 30_000;

    /// <summary>The wait for a build that lacks memory, which eviction may provide.</summary>
    private const int IndexMillisecondsWithoutMemory = 1000;

    /// <summary>A write of vectors proceeds after this wait, even if the graph is still behind.</summary>
    private static readonly CommandWait GraphWait = CommandWait.Polling(WaitReason.Graph, timeout: 1000, interval: 5);

    private readonly GraphCache _graphs = search.Graphs;

    /// <summary>The name of the index that the last attempt found behind.</summary>
    private byte[]? _awaitedIndex;

    /// <summary>Null unless the current command is an aggregation.</summary>
    private CursorHandover? _handover;

    /// <summary>Null unless the current command needs the other shards.</summary>
    private ShardedQuery? _sharded;

    /// <summary>Those of the index that the current command reads; otherwise null.</summary>
    private IndexCounters? _counters;

    /// <inheritdoc cref="ReadEnvironment.Cache"/>
    public ILocalCache Cache => search.Local;

    /// <summary>True if <see cref="DelayWrite"/> may delay any command.</summary>
    public bool ThrottlesWrites => _graphs.HoldsWrites;

    /// <summary>
    /// Delays a valid write of vectors while this server's graph is far behind (rule R35), so that queries stay fast. No other write waits,
    /// and neither does any client of another server. Returns null if the command may proceed.
    /// </summary>
    public ProcessorStep? DelayWrite(CommandSpec command, RequestArguments arguments, ProcessorWaits waits)
    {
        if (_graphs.Holds(command, arguments, context.Client.Database))
            return waits.Delay(GraphWait);
        context.Timer.Stop(GraphWait.Reason);
        return null;
    }

    /// <summary>Returns where a command may leave a cursor instead of a reply; null if it never does.</summary>
    public CursorHandover? HandoverFor(Operation operation) => operation is FtAggregate ? _handover ??= new() : null;

    /// <summary>Returns the results of all shards, for the command to merge; null unless they have been collected.</summary>
    public ReadSet? FindCollectedParts() => _sharded is { Parts: { IsComplete: true } parts } ? parts.ToReadSet() : null;

    /// <summary>Returns true if a command needs <see cref="AskShards"/>, as far as this server knows without a linearizable read.</summary>
    public bool NeedsShards(Operation operation, RequestArguments arguments, User? caller) =>
        operation is ShardedRead read && context.View.State is { Shard: { } shard } state
        && NeedsShards(read, arguments, shard, state.Indexes.Catalog.Find(arguments[1]), caller);

    /// <summary>Returns why a read cannot use the index that it has opened; null if it can, or has opened none.</summary>
    public WaitReason? FindWaitReason(Operation operation, RequestArguments arguments, ReadSet readSet, User? caller)
    {
        if (readSet.Index is not { } index)
            return null;
        _counters = index.Listed?.Index.Counters;
        if (operation is ShardedRead read && NeedsShards(read, arguments, index.Shard, index.Listed, caller))
            return WaitReason.Shards;
        if (!((IndexRead)operation).MustWaitFor(index))
            return null;
        _awaitedIndex = arguments[1].ToArray();
        return WaitReason.Index;
    }

    /// <summary>Returns true if one of a transaction's indexes is behind.</summary>
    public bool MustWaitForIndex(PinnedTransaction transaction)
    {
        _awaitedIndex = transaction.AwaitedIndex;
        return _awaitedIndex is not null;
    }

    /// <summary>Returns the wait for the index that this server is building or updating (rule R34).</summary>
    public CommandWait DescribeIndexWait()
    {
        Invariant.Holds(_awaitedIndex is not null);
        var indexes = context.View.State.Indexes;
        return indexes.LacksMemory && indexes.Catalog.Find(_awaitedIndex)?.Index.IsBuilt == false
            ? new(WaitReason.Index, IndexMillisecondsWithoutMemory) { Error = IndexRead.MemoryError(_awaitedIndex) }
            : new(WaitReason.Index, IndexMillisecondsMax) { Error = IndexRead.BuildingError(_awaitedIndex, "LOADING") };
    }

    /// <summary>Sends one round of requests to the shards. The command then starts over, to merge the parts or to ask again.</summary>
    public ProcessorStep AskShards(RequestCursor requests, ProcessorWaits waits, CurrentCommand current)
    {
        var query = _sharded;
        Invariant.Holds(query is not null);
        waits.ReleaseShared(); // This server's own part of the query may need the permit that the client holds.
        return query.TryAdmit(context.Now) ? BeginRound() : waits.Suspend(AfterPermit);

        ProcessorStep AfterPermit() =>
            query.CheckQueueTime(context.Now, mayWait: !waits.IsDraining) is { } error ? current.Fail(error) : BeginRound();

        ProcessorStep BeginRound()
        {
            query.Ask(requests.Arguments);
            return waits.Suspend(AfterRound);
        }

        ProcessorStep AfterRound()
        {
            if (query.Parts.IsComplete)
                return ProcessorStep.Continue;
            return !waits.IsDraining && query.NextRound(context.Now) is { } until
                ? waits.WaitFor(WaitReason.Shards, until)
                : current.Fail(query.Error);
        }
    }

    /// <summary>Counts a finished read. If FT.AGGREGATE has left a cursor instead of a reply, opens it and writes its first page.</summary>
    public void CompleteReply()
    {
        _counters?.CountUse();
        if (_handover?.Cursor is { } cursor && context.ReplyBytes == 0)
            Open(cursor);
    }

    public void ReleasePermit() => _sharded?.ReleasePermit();

    public void EndCommand()
    {
        _sharded?.Dispose();
        _sharded = null;
        _handover = null;
        _counters = null;
        _awaitedIndex = null;
    }

    public void Dispose() => EndCommand();

    private void Open(AggregateCursor cursor)
    {
        if (search.Cursors.Open(cursor, context.Client.User!, context.Settings.Now, out var page) is { } error)
            context.Replies.Error(error);
        else
            page.Write(context.Replies);
    }

    private bool NeedsShards(ShardedRead read, RequestArguments arguments, ShardState? shard, ListedIndex? index, User? caller)
    {
        if (!read.NeedsShards(arguments, shard, index, caller))
            return false;
        _sharded ??= new ShardedQuery(context, search.Parts, (int)context.View.State.Settings[SearchModule.DefaultDialect]);
        _sharded.Target = (shard!, index!);
        _counters = index!.Index.Counters;
        return true;
    }
}
