using System.Diagnostics;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Search;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Search;

/// <summary>
/// Runs the thread that keeps a server's vector graphs up to date (rule R35). The thread exists only while there are graphs or their files.
/// The gateway's actor calls the methods.
/// </summary>
internal sealed class GraphBuilder(GraphCache graphs, IReplicaView view, TimeProvider clock, GraphDirectory? files, ILoggingAdapter log)
{
    /// <summary>The interval at which the state is checked while there is work. Throttled writes resume only after such a check.</summary>
    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(10);

    /// <summary>With thousands of graphs the slice is longer, so that looking at them takes a small share of it.</summary>
    private static readonly TimeSpan SlicePerGraph = TimeSpan.FromMicroseconds(50);

    private static readonly TimeSpan IdlePause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan FailurePause = TimeSpan.FromMinutes(1);

    private readonly object _pause = new();
    private volatile bool _isStopped;
    private Thread? _thread;
    private bool _hasLookedForFiles;

    /// <summary>The last entry that the thread has seen.</summary>
    private LogIndex _applied;

    /// <summary>Starts the thread if it is needed.</summary>
    public void Check()
    {
        var mayHaveFiles = !_hasLookedForFiles && files is not null;
        if (_thread?.IsAlive == true || !(mayHaveFiles || graphs.HasWorkIn(view.State)))
            return;
        _hasLookedForFiles = true;
        _thread = new Thread(Run) { Name = "akkakv-graphs", IsBackground = true, Priority = ThreadPriority.BelowNormal };
        _thread.Start();
    }

    /// <summary>Waits for the thread, which must not touch a file once the data directory is unlocked.</summary>
    public void Stop()
    {
        lock (_pause)
        {
            _isStopped = true;
            Monitor.Pulse(_pause);
        }

        files?.Close();
        _thread?.Join();
    }

    private void Pause(TimeSpan time)
    {
        lock (_pause)
        {
            if (!_isStopped)
                Monitor.Wait(_pause, time);
        }
    }

    private void Run()
    {
        Exception? failure = null;
        while (!_isStopped)
        {
            try
            {
                if (failure is not null)
                {
                    log.Error(failure, "The vector graphs were discarded; queries scan their vectors until the graphs are built again");
                    failure = null;
                    Pause(FailurePause);
                    continue;
                }

                var pause = Work();
                if (graphs.IsEmpty)
                    return;
                Pause(pause);
            }
            catch (Exception thrown)
            {
                // Even an exhausted heap must not stop the server for the sake of a cache, so this allocates nothing.
                graphs.Clear();
                failure = thrown;
                Pause(IdlePause);
            }
        }
    }

    /// <summary>Looks at the state, works for a slice, and returns how long to pause.</summary>
    private TimeSpan Work()
    {
        var start = Stopwatch.GetTimestamp();
        var state = view.State;
        var appliedBefore = _applied;
        _applied = state.AppliedIndex;
        graphs.Refresh(state, clock.GetMilliseconds());
        var slice = Slice + TimeSpan.FromTicks(graphs.Count * SlicePerGraph.Ticks);
        while (graphs.Step())
        {
            if (Stopwatch.GetElapsedTime(start) >= slice || _isStopped)
                return TimeSpan.Zero;
        }

        return _applied == appliedBefore ? slice + IdlePause : slice;
    }
}
