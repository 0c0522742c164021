namespace AkkaKv.Core.Replication;

/// <summary>How far a server is from having a store (R15). MEMBER LIST reports the names in lower case.</summary>
internal enum StoreStage : byte
{
    /// <summary>The server has not read its data directory yet.</summary>
    Loading,

    /// <summary>The server has no data, and knows of no cluster.</summary>
    Empty,

    /// <summary>The server has no data, and does not bootstrap because of a <see cref="Claim"/> or of discarded data.</summary>
    Claimed,

    /// <summary>The server has no data, and an operator's <c>init</c> permits it to bootstrap.</summary>
    Initializing,

    /// <summary>The server has a cluster's data or its roster.</summary>
    Initialized,

    /// <summary>The server has bootstrapped by itself, and has stopped serving because of a later <see cref="Claim"/>.</summary>
    Yielded,
}
