namespace AkkaKv.Simulation.Tiering;

/// <summary>What one run of a server does with its values.</summary>
internal enum TieringMode
{
    DropsAll,

    /// <summary>It drops values at random, and promotes those that are read.</summary>
    DropsSome,
    Off,

    /// <summary>It drops values only for lack of memory, as the product does. No seed draws this.</summary>
    KeepsBusy,
}
