using Akka.Actor;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Backups;

/// <summary>Keeps the one backup and the one RDB file that a server offers at a time. Callable from any thread.</summary>
/// <param name="keyValue">The replica's actor.</param>
internal sealed class BackupService(IActorRef keyValue, TimeProvider time, ClientMemory memory, ILoggingAdapter log)
{
    private readonly Lock _lock = new();
    private long _lastNumber;
    private RdbTransfer? _rdb;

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

    /// <summary>Returns null while another client's transfer runs.</summary>
    public RdbTransfer? TryBeginRdb(ClientState client)
    {
        var transfer = new RdbTransfer(client, memory, log);
        lock (_lock)
        {
            if (_rdb is { HasEnded: false })
                return null;
            _rdb = transfer;
        }

        keyValue.Tell(new ClientRead(ReadScope.WholeStore, default, transfer), ActorRefs.NoSender);
        return transfer;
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
