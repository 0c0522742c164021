using Akka.Actor;
using AkkaKv.Core;

namespace AkkaKv.Gateway.Backups;

/// <summary>Keeps the one backup that a server offers for download at a time. Callable from any thread.</summary>
/// <param name="keyValue">The replica's actor.</param>
internal sealed class BackupService(IActorRef keyValue, TimeProvider time)
{
    private readonly Lock _lock = new();
    private long _lastNumber;

    /// <summary>The backup that a client is downloading; null if there is none.</summary>
    public BackupDownload? Current { get; private set; }

    /// <summary>The last log index that SAVE or BGSAVE at this server has reported as saved.</summary>
    public long SavedIndex { get; set; }

    /// <summary>Starts a backup, and cancels the previous one.</summary>
    public BackupDownload Begin()
    {
        var backup = new BackupDownload(Interlocked.Increment(ref _lastNumber), time);
        lock (_lock)
        {
            Current?.Dispose();
            Current = backup;
        }

        keyValue.Tell(new ClientRead(ReadScope.WholeStore, default, backup), ActorRefs.NoSender);
        return backup;
    }

    /// <summary>Cancels the backup if its client has stopped requesting chunks.</summary>
    public void Expire(long now)
    {
        lock (_lock)
        {
            Current?.ReleaseIfAbandoned();
            if (Current?.IsExpired(now) != true)
                return;
            Current.Dispose();
            Current = null;
        }
    }
}
