using System.Text;
using AkkaKv.Core.Staging;

namespace AkkaKv.Core.State;

/// <summary>The cases in which a restore or an import keeps the store's own <see cref="SystemTable"/>, instead of the staged one.</summary>
[Flags]
internal enum KeptByRestore
{
    Never = 0,

    /// <summary>At shard 0 of a deployment.</summary>
    AtFirstShard = 1 << 0,

    /// <summary>At the other shards, whose definitions only shard 0 may change (rule S6).</summary>
    AtOtherShards = 1 << 1,

    /// <summary>From level 6, unless the mode is <see cref="StagingMode.Replace"/>. The staged fields are added to the table.</summary>
    WhenMerging = 1 << 2,

    /// <summary>From level 6, unless SCRIPT LIMIT was staged.</summary>
    WithoutScriptLimit = 1 << 3,

    /// <summary>From level 6, in every case.</summary>
    Always = 1 << 4,
}

/// <summary>
/// A hash in the system database, which clients cannot select. Like any key it is part of snapshots and backups, its changes can be rolled
/// back, and it exists only while it has a field.
/// </summary>
/// <param name="name">The key, which is stored in snapshots.</param>
internal sealed class SystemTable(string name, KeptByRestore kept)
{
    private readonly byte[] _name = Encoding.ASCII.GetBytes(name);

    public ReadOnlySpan<byte> Name => _name;

    public KeptByRestore Kept => kept;

    /// <summary>Below this feature level, a restore is not charged for keeping the table.</summary>
    public int Level { get; init; } = FeatureLevel.Initial;

    public bool HasName(ReadOnlySpan<byte> key) => key.SequenceEqual(_name);
}
