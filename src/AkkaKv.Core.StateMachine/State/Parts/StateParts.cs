using AkkaKv.Core.Staging;

namespace AkkaKv.Core.State;

/// <summary>The registry of all <see cref="IStatePart"/>s of one state.</summary>
internal sealed class StateParts
{
    /// <summary>In the order of their blocks in a snapshot.</summary>
    private readonly IStatePart[] _all;

    public StateParts(Databases databases)
    {
        Users = new UsersPart(databases.UndoLog);
        Settings = new SettingsPart(databases.UndoLog);
        Staging = new StagingState(databases);
        Shard = new ShardPart(Staging);
        _all = [databases.Removals, Users, Settings, ScriptClock, BackupTime, ClockLead, MemoryLimits, Staging, Shard];
    }

    public UsersPart Users { get; }

    public SettingsPart Settings { get; }

    public ScriptClock ScriptClock { get; } = new();

    /// <summary>
    /// The time of the last verified backup, in Unix milliseconds. It describes the store and not its data, so a restore leaves it alone.
    /// </summary>
    public NumberPart BackupTime { get; } = new(SnapshotBlock.BackupTime, "time of the last backup", static level => level.HasBackupTime);

    /// <summary>
    /// The milliseconds by which cluster time is ahead of the servers' wall clocks, after these were set back (rule R14). Clients mean the
    /// wall clocks when they give an absolute expiry, so it is stored later by this much.
    /// </summary>
    public NumberPart ClockLead { get; } = new(SnapshotBlock.ClockLead, "lead of the cluster time", static level => level.CorrectsTime);

    public MemoryLimitsPart MemoryLimits { get; } = new();

    public StagingState Staging { get; }

    public ShardPart Shard { get; }

    /// <summary>Returns the part that a kind of block holds; null if there is none.</summary>
    public IStatePart? Find(SnapshotBlock block) => Array.Find(_all, part => part.Block == block);

    /// <summary>Returns copies of the parts that differ from those of a new state.</summary>
    public List<CapturedPart> Capture()
    {
        var captured = new List<CapturedPart>();
        foreach (var part in _all)
            if (part.Capture() is { } encoder) captured.Add(new CapturedPart(part.Block, part.Name, encoder));
        return captured;
    }

    /// <summary>Makes the changes of a request visible to other threads, before the request is answered.</summary>
    public void Publish()
    {
        Users.Publish();
        Settings.Publish();
        MemoryLimits.Publish();
        Shard.Publish();
    }
}
