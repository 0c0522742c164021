using AkkaKv.Core.State;

namespace AkkaKv.Core;

/// <summary>What happened to keys, as Redis's keyspace notifications sort it.</summary>
[Flags]
public enum KeyEvents
{
    /// <summary>Nothing that clients are notified of.</summary>
    None = 0,

    /// <summary>What all types have in common: del, expire, rename_to and the like.</summary>
    Generic = 1 << 0,
    String = 1 << 1,
    List = 1 << 2,
    Set = 1 << 3,
    Hash = 1 << 4,
    SortedSet = 1 << 5,
    Stream = 1 << 6,

    /// <summary>The time of the key was over.</summary>
    Expired = 1 << 7,

    /// <summary>It made room for others.</summary>
    Evicted = 1 << 8,

    /// <summary>It had been absent.</summary>
    New = 1 << 9,

    /// <summary>Another value took the place of the one that it had.</summary>
    Overwritten = 1 << 10,

    /// <summary>The same, and that is of another type.</summary>
    TypeChanged = 1 << 11,

    /// <summary>Somebody has read it, and it is absent. No change: the log knows nothing of it.</summary>
    Missed = 1 << 12,
}

/// <summary>An event and its name, such as <c>set</c> or <c>lpush</c>.</summary>
public readonly record struct KeyEvent(string Name, KeyEvents Kind)
{
    internal static readonly KeyEvent New = new("new", KeyEvents.New);
    internal static readonly KeyEvent Overwritten = new("overwritten", KeyEvents.Overwritten);
    internal static readonly KeyEvent TypeChanged = new("type_changed", KeyEvents.TypeChanged);
    internal static readonly KeyEvent Deleted = new("del", KeyEvents.Generic);
    internal static readonly KeyEvent Expired = new("expired", KeyEvents.Expired);
    internal static readonly KeyEvent Evicted = new("evicted", KeyEvents.Evicted);
    internal static readonly KeyEvent ExpirySet = new("expire", KeyEvents.Generic);
    internal static readonly KeyEvent ExpiryRemoved = new("persist", KeyEvents.Generic);
    internal static readonly KeyEvent FieldsExpired = new("hexpired", KeyEvents.Hash);

    /// <summary>All keys of a database at once.</summary>
    internal static readonly KeyEvent Replaced = new("", KeyEvents.None);
}

/// <summary>One change that an entry of the log has made. A key may have several in one entry, in their order.</summary>
/// <param name="Database">Where the key is.</param>
/// <param name="Key">The key; null when all keys of the database are concerned, by FLUSHDB or SWAPDB. Nobody writes to it.</param>
/// <param name="Event">What happened.</param>
/// <param name="Type">What the key has held since then; null when it was gone.</param>
/// <param name="Origin">
/// The sink of the request that made it, if that came from a client of this server who still waits for the answer; otherwise null.
/// </param>
public readonly record struct KeyChange(int Database, byte[]? Key, KeyEvent Event, ItemType? Type, IClientReplySink? Origin = null);
