using AkkaKv.Core.State;

namespace AkkaKv.Core;

/// <summary>The classes of keyspace events, as in Redis's keyspace notifications.</summary>
[Flags]
public enum KeyEvents
{
    /// <summary>An event of which clients are not notified.</summary>
    None = 0,

    /// <summary>Events that apply to all types, such as del, expire and rename_to.</summary>
    Generic = 1 << 0,
    String = 1 << 1,
    List = 1 << 2,
    Set = 1 << 3,
    Hash = 1 << 4,
    SortedSet = 1 << 5,
    Stream = 1 << 6,

    /// <summary>The key expired.</summary>
    Expired = 1 << 7,

    /// <summary>The key was evicted.</summary>
    Evicted = 1 << 8,

    /// <summary>The key was created.</summary>
    New = 1 << 9,

    /// <summary>The whole value of the key was replaced.</summary>
    Overwritten = 1 << 10,

    /// <summary>The value was replaced by one of another type.</summary>
    TypeChanged = 1 << 11,

    /// <summary>A read found the key absent. This is not a change and never comes from the log.</summary>
    Missed = 1 << 12,

    /// <summary>Events of the types that Redis implements in modules.</summary>
    Module = 1 << 13,
}

/// <summary>A keyspace event and its name, such as <c>set</c> or <c>lpush</c>.</summary>
internal readonly record struct KeyEvent(string Name, KeyEvents Kind)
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

    /// <summary>All keys of a database were replaced or removed.</summary>
    internal static readonly KeyEvent Replaced = new("", KeyEvents.None);
}

/// <summary>One change made by a log entry. An entry may change a key several times.</summary>
/// <param name="Database">The database of the key.</param>
/// <param name="Key">The key, which must not be modified; null if FLUSHDB or SWAPDB changed the whole database.</param>
/// <param name="Event">The keyspace event.</param>
/// <param name="Type">The type of the key after the change; null if it was removed.</param>
/// <param name="Origin">
/// The sink of the request that made the change, if a client of this server is still waiting for its reply; otherwise null.
/// </param>
internal readonly record struct KeyChange(int Database, byte[]? Key, KeyEvent Event, ItemType? Type, IClientReplySink? Origin = null);
