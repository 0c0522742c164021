using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations;

/// <summary>
/// What a command can read beyond the keys that it names. In the log, the <see cref="ApplyContext"/> provides it as of the current command;
/// outside, the <see cref="KeyValueState"/> as of the last applied entry.
/// </summary>
internal interface IWholeState
{
    /// <summary>The features of the cluster's level.</summary>
    Features Features { get; }

    ClusterSettings Settings { get; }

    ShardState? Shard { get; }

    /// <summary>Keys and fields whose expiry is at or before this time are gone. It is 0 while expiry is held (rule R26).</summary>
    long ExpiryTime { get; }

    RemovalHistory Removals { get; }

    /// <summary>Returns the keys of a database; null if it has not been created. Database 0 always exists.</summary>
    KeyTable? TableOf(int database);

    /// <summary>Returns the item of a table; null if it is empty.</summary>
    Item? FindTable(SystemTable table);
}
