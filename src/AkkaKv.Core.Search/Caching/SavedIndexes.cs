using System.Globalization;
using System.IO.Hashing;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search;

/// <summary>
/// Decides when the indexes of a server are saved and loaded, and when their files are deleted (rule R34). Used by one thread, which may
/// wait for the disk. It keeps no state alive between two steps.
/// </summary>
/// <param name="build">Identifies the program.</param>
/// <param name="clock">Returns the time in milliseconds since any fixed instant.</param>
/// <param name="report">Takes a line for the server's log.</param>
internal sealed class SavedIndexes(ICacheFiles files, ulong build, HeapTable heap, Func<long> clock, Action<string> report)
{
    /// <summary>The pause after a save that has failed, or has kept too many old versions, in milliseconds.</summary>
    public const long RetryMilliseconds = 60_000;

    /// <summary>Saves write no more than this on average, which is 2 MB a second.</summary>
    public const int BytesPerMillisecond = 2_000;

    /// <summary>A save is followed by a pause of at least this many times its duration.</summary>
    private const int PauseFactor = 20;

    private const double ChangedShareMax = 1.0 / 8;

    private readonly HeapClaim _buffer = new(heap, HeapShare.OldVersions);
    private SortedDictionary<string, SavedIndex>? _all;
    private long _nextSaveAt = long.MinValue;

    /// <summary>The position in the catalog of the index that was looked at last, so that a busy one does not starve the others.</summary>
    private int _turn;

    /// <summary>A smaller index has no file. One of the default size is built in a tenth of a second.</summary>
    public long BytesMin { get; init; } = 1024 * 1024;

    public bool IsEmpty => All.Count == 0;

    private SortedDictionary<string, SavedIndex> All =>
        _all ??= new(files.List().ToDictionary(static name => name, static _ => new SavedIndex()), StringComparer.Ordinal);

    /// <summary>Ends the loads for which builds may be waiting. It allocates nothing.</summary>
    public static void Abandon(KeyValueState state)
    {
        var all = state.Indexes.Catalog.All;
        for (var i = 0; i < all.Count; i++)
            if (all[i].Index.Load is { HasEnded: false } load) load.End(result: null);
    }

    /// <summary>Returns true if a state has an index that should have a file. For any thread.</summary>
    public bool HasWorkIn(KeyValueState state) => state.Indexes.Catalog.All.Any(listed => IsLarge(listed.Index));

    /// <summary>Loads what has been accepted, and saves at most one index.</summary>
    /// <param name="usableDiskBytes">The disk space that further files may take; negative if all files must give way to the data.</param>
    /// <returns>True if a load waits to be accepted, or for its index to appear, so that the next step should follow soon.</returns>
    public bool Step(KeyValueState state, long usableDiskBytes)
    {
        var isComplete = !state.IsMetadataOnly && !state.IsReplaying && state.AppliedIndex != LogIndex.Zero
            && state.Indexes.Catalog.IsPublished;
        var (isListed, all) = (state.Indexes.Catalog.IsPublished, state.Indexes.Catalog.All);
        if (usableDiskBytes < 0 && !IsEmpty)
        {
            report("The saved search indexes are deleted, because the disk is nearly full");
            DeleteAllBut([]);
        }

        // All are offered before one is read, so that they share a scan.
        foreach (var listed in all.Where(static one => !one.Index.IsBuilt && !one.Index.WasOffered)) Offer(state, listed);
        if (isListed || IsEmpty) state.Indexes.OnFilesOffered();
        foreach (var listed in all)
            if (listed.Index.Load is { HasEnded: false, IsAccepted: true } load) load.End(Read(state, listed, load));
        if (all.Any(static one => one.Index is { IsBuilt: false, Load.HasEnded: false })) return true;

        // The remaining offers came too late. A later build must not wait for them.
        Abandon(state);
        if (!isComplete) return !IsEmpty;

        DeleteAllBut(all.Where(one => !one.Index.IsBuilt || IsLarge(one.Index)).Select(NameOf));
        if (clock() >= _nextSaveAt) SaveNext(state, all, usableDiskBytes);
        return false;
    }

    /// <summary>Deletes all files, and returns false if one has stayed.</summary>
    public bool TryDeleteAll()
    {
        foreach (var name in All.Keys.Union(files.List()).ToList()) Delete(name);
        return !files.List().Any();
    }

    private static string NameOf(ListedIndex listed) =>
        XxHash3.HashToUInt64(listed.Index.Encoded, (long)XxHash3.HashToUInt64(listed.Name)).ToString("x16", CultureInfo.InvariantCulture);

    private bool IsLarge(LiveIndex index) => index.EntryBytes >= BytesMin;

    private void DeleteAllBut(IEnumerable<string> kept)
    {
        foreach (var name in All.Keys.Except(kept).ToList()) Delete(name);
    }

    private void Delete(string name)
    {
        files.Delete(name);
        All.Remove(name);
    }

    private void Offer(KeyValueState state, ListedIndex listed)
    {
        if (IsEmpty || !All.TryGetValue(NameOf(listed), out var saved)) return;
        saved.Summary ??= ReadOrDelete(listed, IndexFile.ReadSummary, isWanted: static () => true);

        // Removing most documents of a file takes longer than a build. A replay may still add them to the table.
        if (saved.Summary is { } summary && summary.Documents <= 2 * state.TableOf(0)!.Count) listed.Index.Offer(new IndexLoad(summary));
    }

    private LoadedIndex? Read(KeyValueState state, ListedIndex listed, IndexLoad load)
    {
        var index = listed.Index;
        if (!All.TryGetValue(NameOf(listed), out var saved) || saved.Summary != load.Summary) return null;
        var loaded = ReadOrDelete(
            listed, input => IndexFile.Read(input, index),
            isWanted: () => index.Load == load && !state.Indexes.IsClosed);
        if (loaded is null) return null;
        (saved.Lineage, saved.CheckedAt) = (loaded.Content.Lineage, LogIndex.Zero);
        report($"The search index '{BoundedText.Quote(listed.Name)}' starts from its saved file, with {load.Summary.Documents} documents");
        return loaded;
    }

    private T? ReadOrDelete<T>(ListedIndex listed, Func<BlockStream, T?> read, Func<bool> isWanted)
        where T : class
    {
        var (name, result) = (NameOf(listed), (T?)null);
        if (!TryFinish(() => result = files.Read(name, input => read(Open(input, listed.Index, isWanted)))) || result is not null)
            return result;
        report($"The saved file of the search index '{BoundedText.Quote(listed.Name)}' is from another build or cluster, or is damaged. "
            + "It is deleted, and the index is built from the keys");
        Delete(name);
        return null;
    }

    private void SaveNext(KeyValueState state, IReadOnlyList<ListedIndex> all, long usableDiskBytes)
    {
        var (start, pause) = (clock(), 0L);
        for (var left = all.Count; left > 0 && pause == 0; left--)
        {
            _turn = (_turn + 1) % all.Count;
            if (IsLarge(all[_turn].Index)) pause = SaveIfDue(state, all[_turn], usableDiskBytes);
        }

        var end = clock();
        _nextSaveAt = end + Math.Max(pause, PauseFactor * (end - start));
    }

    /// <returns>The least pause before the next save, in milliseconds; 0 if nothing was written.</returns>
    private long SaveIfDue(KeyValueState state, ListedIndex listed, long usableDiskBytes)
    {
        using var index = IndexSnapshot.Open(state, listed.Name);
        var (name, applied, summary) = (NameOf(listed), state.AppliedIndex, (IndexSummary?)null);
        var isSaved = false;
        TryFinish(() =>
        {
            // A file must hold under any limit on the memory for a document.
            if (index.Listed?.Index != listed.Index || index.Content is not { DependsOnMemory: false } content) return;
            var next = new IndexSummary(content.Documents.Count, content.LastId, content.HeapBytes, applied.Value);
            if (next.Bytes > usableDiskBytes || !IsWanted() || All.GetValueOrDefault(name)?.IsOutdatedBy(content, applied) == false) return;
            summary = next;
            var hasTiering = state.Residency is { HasTiering: true };
            isSaved = files.TryWrite(
                name, next.Bytes, output => IndexFile.Write(index, next, hasTiering, Open(output, listed.Index, IsWanted)));
            if (isSaved) All[name] = new SavedIndex { Summary = next, Lineage = content.Lineage };
        });
        return summary is null ? 0 : Math.Max(isSaved ? 1 : RetryMilliseconds, summary.Bytes / BytesPerMillisecond);

        // A full share would make queries fail, and writes wait.
        bool IsWanted() => !index.IsReleased && !state.Indexes.IsClosed && !listed.Index.IsDropped
            && heap.UsedOf(HeapShare.OldVersions) <= heap.LimitOf(HeapShare.OldVersions) / 2;
    }

    private BlockStream Open(Stream stream, LiveIndex index, Func<bool> isWanted) => new(stream, IndexFile.SeedOf(index, build), bytes =>
    {
        _buffer.Bytes = bytes;
        if (!isWanted()) throw new OperationCanceledException();
    });

    /// <summary>Returns false if work on a file was given up, because its index or the server has moved on.</summary>
    private bool TryFinish(Action work)
    {
        try
        {
            work();
            return true;
        }
        catch (Exception reason) when (reason is OperationCanceledException or IndexVersionReleasedException)
        {
            return false;
        }
        finally
        {
            _buffer.Bytes = 0;
        }
    }

    private sealed class SavedIndex
    {
        /// <summary>Null until it has been read.</summary>
        public IndexSummary? Summary { get; set; }

        /// <summary>The <see cref="IndexContent.Lineage"/> of the contents that were saved to the file, or loaded from it.</summary>
        public object? Lineage { get; set; }

        /// <summary>The last entry after which the file was found recent enough.</summary>
        public LogIndex CheckedAt { get; set; }

        public bool IsOutdatedBy(IndexContent content, LogIndex applied)
        {
            if (Lineage != content.Lineage || (CheckedAt != applied && Summary!.ChangedShareOf(content) >= ChangedShareMax)) return true;
            CheckedAt = applied;
            return false;
        }
    }
}
