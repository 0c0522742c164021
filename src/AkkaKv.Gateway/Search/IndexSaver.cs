using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Search;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Search;

/// <summary>Runs the thread that saves and loads a server's search indexes (rule R34).</summary>
internal sealed class IndexSaver : CacheWorker
{
    /// <summary>The interval of the steps while a file is about to be loaded.</summary>
    private static readonly TimeSpan LoadPause = TimeSpan.FromMilliseconds(20);

    private readonly IReplicaView _view;
    private readonly CacheDirectory _files;
    private readonly SavedIndexes _saved;
    private readonly RequestCounter _erasures;
    private long _erased;

    public IndexSaver(GatewaySettings settings, IReplicaView view, CacheDirectory files, RequestCounter erasures, ILoggingAdapter log)
        : base("akkakv-indexes", files, log, "A search index could not be saved or loaded; it is built from the keys instead")
    {
        (_view, _files, _erasures) = (view, files, erasures);
        _saved = new SavedIndexes(files, settings.Build, settings.Heap, settings.Time.GetMilliseconds, line => log.Info("{0}", line));
    }

    /// <summary>True while there may be a file from before the last erasure of deleted values. For any thread.</summary>
    public bool MustErase => Volatile.Read(ref _erased) < _erasures.Completed;

    protected override bool HasWork => MustErase || _saved.HasWorkIn(_view.State);

    /// <summary>
    /// Returns the disk space that further files may take; negative if the existing ones must be deleted. A save leaves room for another
    /// copy of the data, so it does not cause the shortage that would delete it.
    /// </summary>
    /// <param name="freeBytes">The space beside the reserve; null if it is unknown.</param>
    public static long UsableDiskBytes(DiskRoom room, long? freeBytes, long dataBytes) =>
        room != DiskRoom.Enough || freeBytes < CacheDirectory.FreeBytesMin
            ? -1
            : Math.Max(0, ((freeBytes ?? 0) - CacheDirectory.FreeBytesMin - dataBytes) / 2);

    protected override TimeSpan? Work()
    {
        if (MustErase)
            Erase();
        var state = _view.State;
        if (_saved.Step(state, UsableDiskBytes(_view.Status.Room, _files.FindFreeBytes(), state.MemoryBytes)))
            return LoadPause;
        return _saved.IsEmpty && !HasWork ? null : IdlePause;
    }

    protected override void OnFailed() => SavedIndexes.Abandon(_view.State);

    /// <summary>The indexes in memory have no deleted document, so the next saves are clean.</summary>
    private void Erase()
    {
        var completed = _erasures.Completed;
        if (!_saved.TryDeleteAll())
            throw new IOException("The saved search indexes cannot be erased.");
        Volatile.Write(ref _erased, completed);
    }
}
