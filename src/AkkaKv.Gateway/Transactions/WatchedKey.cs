using AkkaKv.Core;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Gateway.PubSub;

namespace AkkaKv.Gateway.Transactions;

/// <summary>One key that one client watches.</summary>
internal sealed class WatchedKey(byte[] key, int database)
{
    private long _createdAt;

    public byte[] Key => key;

    public int Database => database;

    /// <summary>The key as WATCH saw it.</summary>
    public WatchCondition Seen { get; set; }

    /// <summary>The last log entry that might have written the key before WATCH. Only used below feature level 3.</summary>
    public LogIndex LastWrite { get; init; }

    /// <summary>The key's registration with the <see cref="AbsentKeyMonitor"/>; null if it has none.</summary>
    public SubscriberSet<WatchedKey>? Registration { get; set; }

    /// <summary>The last entry that created the key while it was registered. Written on the replica's thread.</summary>
    public LogIndex CreatedAt
    {
        get => new(Volatile.Read(ref _createdAt));
        set => Volatile.Write(ref _createdAt, value.Value);
    }
}
