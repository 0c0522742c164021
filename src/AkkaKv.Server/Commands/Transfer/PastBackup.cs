using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage;

namespace AkkaKv.Server.Commands.Transfer;

/// <summary>
/// Makes a backup of a moment that is over, from what a stopped server has on its disk: a snapshot, or an earlier backup, and the log
/// since. The directory stays as it is.
/// </summary>
/// <param name="store">That of the server.</param>
internal sealed class PastBackup(StoppedStore store) : IResultSink
{
    private const int BytesAtOnce = 4 * 1024 * 1024;

    /// <param name="directory">Where the server has its data.</param>
    /// <param name="backup">What to begin with; null for the server's snapshot.</param>
    /// <param name="until">A time or the index of an entry, the last that counts; null for all that there is.</param>
    /// <param name="file">What to write.</param>
    /// <param name="output">Gets what there is to say.</param>
    /// <exception cref="IOException">The file cannot be written, or the log does not reach the moment.</exception>
    /// <exception cref="StoreRefusedException">A server uses the directory, or it is none of a server.</exception>
    /// <exception cref="DamagedDataException">It is damaged.</exception>
    public static int Run(string directory, string? backup, string? until, string file, TextWriter output)
    {
        var end = Moment.Parse(until);
        if (!Directory.Exists(directory))
            throw new StoreRefusedException($"{directory} is no directory");
        using var store = StoppedStore.Open(LocalFiles.In(directory));
        var past = new PastBackup(store);
        var state = past.Begin(directory, backup);
        if (!end.Includes(state.AppliedIndex, state.Stamp))
        {
            throw new IOException(
                $"That is before {backup ?? "the server's snapshot"}, which ends with {NameOf(state.AppliedIndex, state.Stamp)}. "
                + "Begin with a backup from before that moment (--from), or look at the other servers: their snapshots may be older.");
        }

        var next = past.Continue(state, end);
        if (state.AppliedIndex == LogIndex.Zero)
            throw new IOException($"At that moment there was nothing in {directory} yet.");
        var written = BackupFile.Write(file, take => Send(state, take));
        output.WriteLine($"{file}: all data as of {NameOf(written.AppliedIndex, written.Stamp)}, read back from the disk.");
        output.WriteLine(
            next is null ? "That is the last entry of this server." : $"Left out: {NameOf(next.Index, next.Stamp)}, and those after it.");
        return ExitCode.Stopped;
    }

    public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work)
    {
        // Nobody waits for it.
    }

    private KeyValueState Begin(string directory, string? backup)
    {
        if (backup is null)
        {
            using var snapshot = store.OpenSnapshot();
            return snapshot is null
                ? new KeyValueState(store.Identity.ClusterId)
                : BackupFile.ReadSnapshot(snapshot.OpenContent(), new SnapshotReader());
        }

        var state = BackupFile.Read(backup, new SnapshotReader());
        return state.Cluster == store.Identity.ClusterId
            ? state
            : throw new IOException($"{backup} is not of the cluster that {directory} belongs to.");
    }

    /// <returns>The first entry that does not count; null when the log ends before.</returns>
    private Entry? Continue(KeyValueState state, Moment end)
    {
        while (store.Read(state.AppliedIndex.Next, BytesAtOnce) is { Count: > 0 } entries)
        {
            foreach (var entry in entries)
            {
                if (!end.Includes(entry.Index, entry.Stamp))
                    return entry;
                state.Apply(entry, this);
            }
        }

        return state.AppliedIndex >= store.Snapshot.Index ? null : throw new IOException(
            $"The log does not reach back to the backup, which ends with entry {state.AppliedIndex}: it begins at {store.First}. "
            + "Another server's may; log-kept in the configuration says how much of it stays.");
    }

    private static void Send(KeyValueState state, BackupFile.ChunkSink take)
    {
        using var capture = state.BeginCapture();
        var (writer, piece) = (new SnapshotWriter(capture), new System.Buffers.ArrayBufferWriter<byte>());
        while (writer.WriteNext(piece))
        {
            take(piece.WrittenSpan);
            piece.ResetWrittenCount();
        }

        take(piece.WrittenSpan);
    }

    private static string NameOf(LogIndex index, long stamp) => string.Create(
        CultureInfo.InvariantCulture, $"entry {index} of {DateTimeOffset.FromUnixTimeMilliseconds(stamp):yyyy-MM-dd'T'HH:mm:ss.fff'Z'}");

    /// <summary>The last entry that counts, by its index or its time.</summary>
    private readonly record struct Moment(long Index, long Stamp)
    {
        /// <exception cref="IOException">It is neither.</exception>
        public static Moment Parse(string? text)
        {
            if (text is null)
                return new Moment(long.MaxValue, long.MaxValue);
            if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var index))
                return new Moment(index, long.MaxValue);
            return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal, out var time)
                ? new Moment(long.MaxValue, time.ToUnixTimeMilliseconds())
                : throw new IOException($"--until: '{text}' is neither a time, like 2030-01-31T14:30:00Z or 14:30, nor an entry's index.");
        }

        public bool Includes(LogIndex index, long stamp) => index.Value <= Index && stamp <= Stamp;
    }
}
