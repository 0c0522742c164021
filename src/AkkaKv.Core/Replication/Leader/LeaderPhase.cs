namespace AkkaKv.Core.Replication;

/// <summary>The phase of a <see cref="LeaderInstance"/>.</summary>
internal enum LeaderPhase : byte
{
    /// <summary>The leader inspects its own store and, if that is uninitialized, all stores.</summary>
    Inspecting = 1,

    /// <summary>
    /// The own store is not a voter of the existing cluster. The instance cannot lead, and another leader must seed the store.
    /// </summary>
    Blocked,

    /// <summary>The leader collects promises.</summary>
    Preparing,

    /// <summary>The leader copies the best log to its own replica.</summary>
    Adopting,

    /// <summary>The leader orders writes.</summary>
    Leading,

    /// <summary>The leader met a rival or reached no majority, and waits before it retries.</summary>
    BackingOff,

    /// <summary>The leader has stood down.</summary>
    Stopped,
}
