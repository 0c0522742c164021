namespace AkkaKv.Core.Replication;

/// <summary>The phase of a <see cref="LeaderInstance"/>.</summary>
internal enum LeaderPhase : byte
{
    /// <summary>The instance is a standby, and waits until it is needed.</summary>
    Dormant = 1,

    /// <summary>The own storage is uninitialized. The singleton creates a cluster if all are, and otherwise waits to be seeded.</summary>
    Bootstrapping,

    /// <summary>The leader collects promises.</summary>
    Preparing,

    /// <summary>The leader copies the best log to its own replica.</summary>
    Adopting,

    /// <summary>The leader orders writes.</summary>
    Leading,

    /// <summary>The server shuts down.</summary>
    Stopped,
}
