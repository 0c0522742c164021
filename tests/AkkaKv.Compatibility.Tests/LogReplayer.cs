using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage;

namespace AkkaKv.Compatibility.Tests;

/// <summary>Applies the log of a stopped server from its first entry, and records the replies and the cost of every request.</summary>
internal sealed class LogReplayer : IResultSink
{
    private readonly List<string> _results = [];
    private long _index;

    private LogReplayer(ClusterId cluster) => State = new KeyValueState(cluster);

    public KeyValueState State { get; }

    /// <summary>One line for each request.</summary>
    public IReadOnlyList<string> Results => _results;

    public static LogReplayer Replay(string dataDirectory)
    {
        using var store = StoppedStore.Open(LocalFiles.In(dataDirectory));
        var replayer = new LogReplayer(store.Identity.ClusterId);
        while (store.Read(replayer.State.AppliedIndex.Next, 1024 * 1024) is { Count: > 0 } entries)
        {
            foreach (var entry in entries)
            {
                replayer._index = entry.Index.Value;
                replayer.State.Apply(entry, replayer);
            }
        }

        return replayer;
    }

    /// <summary>The entry point for <see cref="Recording.ReleaseLoadContext"/>: its signature has only types of the runtime.</summary>
    public static IReadOnlyList<string> ResultsOf(string dataDirectory) => Replay(dataDirectory).Results;

    public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work) =>
        _results.Add($"entry {_index} work {work}: {Printable.Of(results.Span).Replace(@"\0d\0a", " ", StringComparison.Ordinal)}");
}
