using System.Buffers;
using System.Globalization;
using AkkaKv.Core.State;
using AkkaKv.Storage;

namespace AkkaKv.Compatibility.Tests;

/// <summary>Applies the log of a stopped server, and records the replies and the cost of every request.</summary>
internal sealed class LogReplayer : IResultSink
{
    private readonly List<string> _results = [];
    private long _index;

    private LogReplayer(KeyValueState state) => State = state;

    public KeyValueState State { get; }

    /// <summary>One line for each request.</summary>
    public IReadOnlyList<string> Results => _results;

    /// <param name="start">The state that the entries continue; null to begin with the first entry.</param>
    /// <param name="onApplied">Is called after each entry.</param>
    public static LogReplayer Replay(string dataDirectory, KeyValueState? start = null, Action<KeyValueState>? onApplied = null)
    {
        using var storage = OfflineStorage.Open(LocalFiles.In(dataDirectory));
        var replayer = new LogReplayer(start ?? new KeyValueState(storage.Identity.ClusterId));
        foreach (var entry in storage.ReadAfter(replayer.State.AppliedIndex))
        {
            replayer._index = entry.Index.Value;
            replayer.State.Apply(entry, replayer);
            onApplied?.Invoke(replayer.State);
        }

        return replayer;
    }

    /// <summary>
    /// Writes the results of a fixture's log. It is the entry point for <see cref="Recording.ReleaseLoadContext"/>, so its signature has
    /// only types of the runtime.
    /// </summary>
    /// <param name="takesSnapshots">Whether to also write a snapshot of each <see cref="Situation"/> that occurs.</param>
    public static void Record(string root, bool takesSnapshots)
    {
        var fixture = new Fixture(root);
        var awaited = takesSnapshots ? Situation.All.ToList() : [];
        var replay = Replay(fixture.DataDirectory, onApplied: state =>
        {
            if (awaited.RemoveAll(situation => situation.HoldsIn(state)) == 0) return;
            using var view = state.OpenView();
            var (writer, bytes) = (new SnapshotWriter(view), new ArrayBufferWriter<byte>());
            while (writer.WriteNext(bytes))
            {
            }

            Directory.CreateDirectory(fixture.SnapshotDirectory);
            File.WriteAllBytes(Path.Combine(fixture.SnapshotDirectory, $"{state.AppliedIndex.Value:D6}"), bytes.WrittenSpan);
        });
        File.WriteAllLines(fixture.Results, replay.Results);
    }

    /// <summary>Returns the index of the entry that a line of <see cref="Results"/> belongs to.</summary>
    public static long EntryOf(string result) => long.Parse(result.Split(' ', 3)[1], CultureInfo.InvariantCulture);

    public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work) =>
        _results.Add($"entry {_index} work {work}: {Printable.Of(results.Span).Replace(@"\0d\0a", " ", StringComparison.Ordinal)}");
}
