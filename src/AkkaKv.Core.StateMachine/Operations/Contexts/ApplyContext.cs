using AkkaKv.Core.Access;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations;

/// <summary>
/// What a command in the log works with, and the rules that depend on the feature level. Everything here is the same on all replicas. Used
/// by the one thread that applies the current entry.
/// </summary>
internal sealed class ApplyContext(Databases databases, SessionTable sessions, StateParts parts) : IWholeState
{
    public Databases Databases => databases;

    public SessionTable Sessions => sessions;

    public StateParts Parts => parts;

    public StagingState Staging => parts.Staging;

    /// <summary>True if the command runs inside a staging area.</summary>
    public bool IsStaged => Live is not null;

    /// <summary>The features that a new definition may use, because every shard that will receive it has them (rule S6).</summary>
    public Features CommonFeatures => ShardLevels.CommonFeatures(Live ?? this);

    /// <summary>In a staging area, the context of the store itself.</summary>
    private ApplyContext? Live { get; init; }

    /// <summary>The index of the current entry, which becomes the version of every item that it writes.</summary>
    public LogIndex Index { get; set; }

    /// <summary>The timestamp of the current entry, in Unix milliseconds.</summary>
    public long Timestamp { get; set; }

    /// <inheritdoc cref="StateParts.ClockLead"/>
    public long ClockLead => (Live ?? this).Parts.ClockLead.Value;

    public long ExpiryTime => databases.IsExpiryHeld ? 0 : Timestamp;

    /// <summary>The features of the cluster's level (rule R22).</summary>
    public Features Features { get; set; } = Features.V1;

    /// <summary>The users and their permissions; null until a command has changed them.</summary>
    public UserList? Users
    {
        get => parts.Users.Value;
        set => parts.Users.Value = value;
    }

    /// <summary>The settings that CONFIG SET replicates.</summary>
    public ClusterSettings Settings
    {
        get => parts.Settings.Value ?? ClusterSettings.Default;
        set => parts.Settings.Value = value;
    }

    /// <summary>The state of the shard; null outside a deployment, and inside a staging area.</summary>
    public ShardState? Shard
    {
        get => parts.Shard.Value;
        set => parts.Shard.Value = value;
    }

    public RemovalHistory Removals => databases.Removals;

    /// <summary>The session of the current request; null for an internal one.</summary>
    public Session? Session { get; set; }

    /// <summary>True if the current command is a large one, and so runs off the replication thread (rule R27).</summary>
    public bool IsOffThread => LargeLimits is not null;

    /// <summary>The limits of the current command if it is a large one. Staging has them, but no <see cref="LargeBudget"/>.</summary>
    public LargeCommandLimits? LargeLimits { get; set; }

    /// <summary>The budget of the current command if it is a large one (rule R27); otherwise null.</summary>
    public LargeCommandBudget? LargeBudget { get; set; }

    /// <summary>The memory that the heaps have for the current command, whether it is a large one or not (rule R23).</summary>
    public MemoryAllowance Allowance
    {
        get;
        set
        {
            field = value;
            databases.Notifier.BytesMax = value.CommandBytes / 2;
        }
    } = MemoryAllowance.Unlimited;

    /// <summary>The <see cref="DocumentMemory"/> as of the start of the current entry.</summary>
    public int DocumentBytesMax { get; set; } = DocumentMemory.BytesMax;

    public LoadBudget Loads { get; private init; } = databases.Loads;

    /// <summary>The most that the heaps have for the changes and the reply of the current command.</summary>
    public long CommandBytesMax => Math.Min(Allowance.CommandBytes, ServerLimits.FigureMax) + Loads.LoadReserveBytes;

    /// <summary>True if the store was full when the current command began, so that a script may not create data (rule R23).</summary>
    public bool IsFull { get; set; }

    /// <summary>What applies the current command under the logged memory limits; null if there are none.</summary>
    public MemoryGate? Gate { get; set; }

    /// <summary>The work that one atomic scope may do.</summary>
    public long AtomicWorkMax => LargeBudget?.Limits.WorkBytes ?? databases.Budget.AtomicWorkBytes;

    /// <summary>Derives the seed of the current command from its position in the log, with the finalizer of SplitMix64.</summary>
    /// <param name="replyBytes">The length of the request's earlier replies, which stands for the position below level 3.</param>
    public long RandomSeed(int replyBytes)
    {
        var position = Features.SeedsByCommandNumber ? databases.Outcomes.Next : replyBytes;
        var bits = unchecked(((ulong)Index.Value << 32) + (ulong)position + 0x9E3779B97F4A7C15);
        bits = unchecked((bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9);
        bits = unchecked((bits ^ (bits >> 27)) * 0x94D049BB133111EB);
        return (long)((bits ^ (bits >> 31)) >> 1);
    }

    /// <summary>Returns the TIME of a script, in Unix microseconds.</summary>
    /// <inheritdoc cref="ScriptClock.Next"/>
    public long NextScriptTime(bool isForToken) => parts.ScriptClock.Next(Timestamp, Features, isForToken);

    public KeyTable? TableOf(int database) => databases.Find(database)?.Table;

    public Item? FindTable(SystemTable table) => databases.Open(Databases.SystemDatabase).LookupForWrite(table.Name, Timestamp).Item;

    /// <summary>Creates the context for a command in the hidden databases of a staging area, which has nothing but them.</summary>
    public ApplyContext ForStaged(Databases staged) => new(staged, sessions, new StateParts(staged))
    {
        Live = this,
        Loads = Loads,
        Index = Index,
        Timestamp = Timestamp,
        Features = Features,
        Allowance = Allowance,
        DocumentBytesMax = DocumentBytesMax,
    };
}
