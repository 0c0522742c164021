using AkkaKv.Core.State;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// Numbers a shard's <em>definitions</em>: its users, function libraries, loaded scripts, script limit and indexes (rule S6).
/// Shard 0 changes them, and every other shard holds a copy of one of its versions.
/// </summary>
/// <param name="Version">Increases with each change at shard 0. It is 0 at a new shard that has not received a copy yet.</param>
/// <param name="FlushedAt">The version of the last SCRIPT FLUSH.</param>
internal readonly record struct DefinitionState(long Version, long FlushedAt)
{
    /// <summary>The state of shard 0 when the deployment is created.</summary>
    public static DefinitionState Initial => new(1, 1);

    /// <summary>The version whose parts are in <see cref="SystemTables.OfferedParts"/>.</summary>
    public long Offered { get; init; }

    /// <summary>The number of scripts that were ever added to <see cref="SystemTables.UnsharedScripts"/>.</summary>
    public long LocalLoads { get; init; }
}
