using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Gateway;
using AkkaKv.Storage;

namespace AkkaKv.Hosting;

/// <summary>A server's statistics at one point in time, from which the metrics (<see cref="Figure"/>) are read.</summary>
/// <param name="Status">The replica's status.</param>
/// <param name="State">The replica's data, for approximate counts.</param>
/// <param name="Disk">The log writer's counters; all 0 while no writer is running.</param>
/// <param name="Gateway">The client statistics.</param>
public sealed record Moment(ReplicaStatus Status, KeyValueState State, LogWriterCounters Disk, GatewayFigures Gateway)
{
    /// <summary>The longest current step of the server's threads.</summary>
    internal Stall Stall { get; init; }

    internal StorageStatus Storage { get; init; } = StorageStatus.None;

    internal TieringStatus Tiering => Storage.Tiering ?? TieringStatus.None;
}
