using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>What a leader passes on to its own next epoch. It holds only if no other leader has written in between (M3, M6).</summary>
/// <param name="Previous">The epoch that ends.</param>
/// <param name="LeasesUntil">For each ordinal, the time until which it may hold a lease of that epoch.</param>
/// <param name="Registry">The storage ids and the roster for the next barrier.</param>
/// <param name="Uninitialized">For each ordinal, its storage if that was found uninitialized (R12); otherwise none.</param>
internal sealed record Succession(Epoch Previous, Instant[] LeasesUntil, StoreRegistry Registry, StoreId[] Uninitialized);
