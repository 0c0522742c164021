using System.Buffers;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Staging;

/// <summary>
/// The replicated state of staging (rule R26): at most one open area, and the result of the last commit. Every operation is idempotent, so
/// the owner of an area may repeat a command whose outcome it does not know. Used on the replica's thread only.
/// </summary>
/// <param name="live">The databases that clients see.</param>
internal sealed class StagingState(Databases live) : IStatePart
{
    /// <summary>
    /// Milliseconds of log time after which an area or an expiry hold ends unless its owner renews it. A longer time keeps the memory of a
    /// crashed restore for longer; a shorter one does not outlast a restart of the cluster.
    /// </summary>
    public const long TimeoutMilliseconds = 60_000;

    private const long NoDeadline = long.MaxValue;

    /// <summary>The id of the area that receives slots from another shard. No client can name it.</summary>
    private const long MoveId = 0;

    private StagingArea? _area;

    public SnapshotBlock Block => SnapshotBlock.Staging;

    public string Name => "staging state";

    /// <summary>The open area, or null.</summary>
    public StagingArea? Area
    {
        get => Volatile.Read(ref _area);
        private set => Volatile.Write(ref _area, value);
    }

    public StagingCommit LastCommit { get; private set; } = StagingCommit.None;

    /// <summary>The log time at which the open area or the expiry hold ends, whichever comes first.</summary>
    public long Deadline => Math.Min(Area?.Deadline ?? NoDeadline, LastCommit.HoldsExpiryUntil ?? NoDeadline);

    /// <summary>True while a client has an open area or holds expiry.</summary>
    public bool IsRestoring => Area is { Id: not MoveId } || LastCommit.HoldsExpiryUntil is not null;

    /// <summary>The number of keys that a commit would replace.</summary>
    public long LiveKeys => live.Count;

    /// <summary>The memory of the open area. May be read from any thread.</summary>
    public MemoryEstimate Memory => Area?.Memory ?? default;

    /// <summary>Ends the area and the hold if their deadlines have passed. Called before each entry is applied.</summary>
    public void Expire(long timestamp)
    {
        if (_area?.Deadline <= timestamp) Area = null;
        if (LastCommit.HoldsExpiryUntil <= timestamp) SetHold(null);
    }

    /// <summary>Opens an area, and drops the one that was open.</summary>
    public void Begin(long id, StagingMode mode, LogIndex index, long now, Features features)
    {
        if (id == Area?.Id || id == LastCommit.Id) return;
        var area = new StagingArea(id, mode, live.CreateHidden()) { Deadline = now + TimeoutMilliseconds };
        StagedScripts.Inherit(live, area.Databases, includesCode: mode != StagingMode.Replace && !features.MergesCodeAtCommit, index);
        Area = area;
    }

    /// <summary>Opens an area for a move of slots. It has no deadline, because only the source knows whether it is still needed.</summary>
    public void BeginMove() => Area = new StagingArea(MoveId, StagingMode.IntoEmpty, live.CreateHidden()) { Deadline = NoDeadline };

    public void EndMove() => Area = null;

    /// <summary>Drops the area of a client, but not that of a move.</summary>
    public void DropRestore()
    {
        if (Area is { Id: not MoveId }) Area = null;
    }

    /// <summary>Postpones the deadline of an open area or of its expiry hold. Returns false if the id has neither.</summary>
    public bool Renew(long id, long now)
    {
        if (id == Area?.Id) Area.Deadline = now + TimeoutMilliseconds;
        else if (id == LastCommit.Id && LastCommit.HoldsExpiryUntil is not null) SetHold(now + TimeoutMilliseconds);
        else return false;
        return true;
    }

    /// <summary>Drops an open area, or ends the expiry hold of a committed one.</summary>
    public void End(long id)
    {
        if (id == Area?.Id) Area = null;
        else if (id == LastCommit.Id) SetHold(null);
    }

    /// <summary>Replaces the contents of all databases with those of the open area, in constant time.</summary>
    public void Commit(bool holdsExpiry, long now, Features features)
    {
        var area = Area;
        Invariant.Holds(area is not null);
        live.ReplaceWith(area.Databases, features);
        Area = null;
        LastCommit = new StagingCommit(area.Id, live.Count, null, TagsChangeIds: features.AnnouncesRestores);
        SetHold(holdsExpiry ? now + TimeoutMilliseconds : null);
    }

    /// <summary>Captures a <see cref="StagingImage"/>. The staged items and pending bytes have blocks of their own.</summary>
    public PartEncoder? Capture()
    {
        if (Area is null && LastCommit == StagingCommit.None) return null;
        var image = new StagingImage(LastCommit, Area?.ToImage());
        return features =>
        {
            var output = new ArrayBufferWriter<byte>();
            image.WriteTo(output, features);
            return output.WrittenMemory;
        };
    }

    public bool TryLoad(ReadOnlySpan<byte> bytes, Features features, LogIndex last)
    {
        if (!features.HasStaging || StagingImage.Read(bytes, features) is not { } image) return false;
        LastCommit = image.LastCommit;
        SetHold(LastCommit.HoldsExpiryUntil);
        Area = image.Area is { } area ? new StagingArea(area, live.CreateHidden()) : null;
        return true;
    }

    private void SetHold(long? until)
    {
        LastCommit = LastCommit with { HoldsExpiryUntil = until };
        live.IsExpiryHeld = until is not null;
    }
}

/// <summary>The last committed area. It is remembered so that a repeated commit gets the same reply.</summary>
/// <param name="Keys">The number of keys that the commit made visible.</param>
/// <param name="HoldsExpiryUntil">No key expires before this log time; null if keys expire as usual.</param>
/// <param name="TagsChangeIds">See <c>ChangeIds</c>.</param>
internal sealed record StagingCommit(long Id, long Keys, long? HoldsExpiryUntil, bool TagsChangeIds)
{
    public static readonly StagingCommit None = new(0, 0, null, false);
}
