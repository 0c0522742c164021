using System.Diagnostics;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Search;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Search;

/// <summary>Runs the thread that keeps a server's vector graphs up to date (rule R35).</summary>
internal sealed class GraphBuilder(GraphCache graphs, IReplicaView view, TimeProvider clock, CacheDirectory? files, ILoggingAdapter log)
    : CacheWorker(
        "akkakv-graphs", files, log, "The vector graphs were discarded; queries scan their vectors until the graphs are built again")
{
    /// <summary>The interval at which the state is checked while there is work. Throttled writes resume only after such a check.</summary>
    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(10);

    /// <summary>With thousands of graphs the slice is longer, so that looking at them takes a small share of it.</summary>
    private static readonly TimeSpan SlicePerGraph = TimeSpan.FromMicroseconds(50);

    /// <summary>The last entry that the thread has seen.</summary>
    private LogIndex _applied;

    protected override bool HasWork => graphs.HasWorkIn(view.State);

    protected override void OnFailed() => graphs.Clear();

    /// <summary>Looks at the state, and works for a slice.</summary>
    protected override TimeSpan? Work()
    {
        var start = Stopwatch.GetTimestamp();
        var state = view.State;
        var appliedBefore = _applied;
        _applied = state.AppliedIndex;
        graphs.Refresh(state, clock.GetMilliseconds());
        var slice = Slice + TimeSpan.FromTicks(graphs.Count * SlicePerGraph.Ticks);
        while (graphs.Step())
        {
            if (Stopwatch.GetElapsedTime(start) >= slice || IsStopped)
                return TimeSpan.Zero;
        }

        if (graphs.IsEmpty)
            return null;
        return _applied == appliedBefore ? slice + IdlePause : slice;
    }
}
