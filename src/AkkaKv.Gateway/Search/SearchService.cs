using System.Collections.Concurrent;
using System.Text;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Search;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Memory;

namespace AkkaKv.Gateway.Search;

/// <summary>Owns the local state of search: cursors, vector graphs, saved indexes and the parts of sharded queries.</summary>
internal sealed class SearchService
{
    private readonly IReplicaView _view;
    private readonly GraphBuilder _builder;
    private readonly IndexSaver? _saver;

    public SearchService(GatewaySettings settings, IReplicaView view, ClientMemory memory, RequestCounter erasures, ILoggingAdapter log)
    {
        var started = settings.Time.GetTimestamp();
        var files = settings.GraphDirectory is { } path ? CacheDirectory.OfGraphs(path, settings.FindFreeBytes, Warn) : null;
        Cursors = new CursorTable(new TableCharge(memory, settings.LargeReadLimits.MemoryBytes / 4));
        Graphs = new GraphCache(GraphThresholds.Default, files, settings.Heap);
        Parts = new PartMemory(memory, settings.LargeReadLimits.MemoryBytes);
        Local = new LocalSearch(Graphs)
        {
            Clock = () => settings.Time.GetElapsedTime(started).TotalMilliseconds,
            CountCursors = Cursors.CountOf,
        };
        _view = view;
        _builder = new GraphBuilder(Graphs, view, settings.Time, files, log);
        if (settings.IndexDirectory is { } indexes)
            _saver = new IndexSaver(settings, view, CacheDirectory.OfIndexes(indexes, settings.FindFreeBytes, Warn), erasures, log);

        void Warn(string problem) => log.Warning("{0}", problem);
    }

    public CursorTable Cursors { get; }

    public GraphCache Graphs { get; }

    public PartMemory Parts { get; }

    public LocalSearch Local { get; }

    /// <inheritdoc cref="IndexSaver.MustErase"/>
    public bool MustEraseFiles => _saver?.MustErase == true;

    /// <summary>The values that clients have given to the parameters of <see cref="SearchConfig"/> that have no effect.</summary>
    public ConcurrentDictionary<string, string> IgnoredParameters { get; } = new();

    /// <summary>Deletes idle cursors, and starts the threads of the caches if needed. Runs on the gateway actor's thread.</summary>
    public void Sweep(long now)
    {
        Cursors.Expire(now);
        _builder.Check();
        _saver?.Check();
    }

    /// <inheritdoc cref="CacheWorker.Stop"/>
    public void Stop()
    {
        _builder.Stop();
        _saver?.Stop();
        SavedIndexes.Abandon(_view.State);
    }

    /// <summary>Writes the search section of INFO.</summary>
    public void WriteInfo(StringBuilder text)
    {
        var indexes = _view.State.Indexes;
        InfoCommand.Field(text, "search_number_of_indexes", indexes.Catalog.All.Count);
        InfoCommand.Field(text, "search_used_memory_indexes", indexes.MemoryBytes);
        InfoCommand.Field(text, "search_global_total_user", Cursors.Count); // Redis's name for the open cursors.
        InfoCommand.Field(text, "search_vector_graphs", Graphs.Count);
        InfoCommand.Field(text, "search_vectors_not_in_graphs", Graphs.Lag);
    }
}
