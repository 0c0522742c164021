using AkkaKv.Core.Access;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations;

/// <summary>
/// What a command in the log works with, and the rules that depend on the feature level. Everything here is the same on all replicas. Used
/// by the one thread that applies the current entry.
/// </summary>
/// <param name="staging">Null for commands that run inside a staging area.</param>
internal sealed class ApplyContext(Databases databases, SessionTable sessions, StagingState? staging)
{
    public Databases Databases => databases;

    public SessionTable Sessions => sessions;

    public StagingState Staging => staging!;

    /// <summary>True if the command runs inside a staging area.</summary>
    public bool IsStaged => staging is null;

    /// <summary>The index of the current entry, which becomes the version of every item that it writes.</summary>
    public LogIndex Index { get; set; }

    /// <summary>The timestamp of the current entry, in Unix milliseconds.</summary>
    public long Timestamp { get; set; }

    /// <summary>The last TIME that a script has read, in Unix microseconds; 0 if none has since feature level 6.</summary>
    public long ScriptTime { get; set; }

    /// <summary>The rules of the cluster's feature level (rule R22).</summary>
    public Rules Rules { get; set; } = Rules.V1;

    /// <summary>The users and their permissions; null until a command has changed them.</summary>
    public UserList? Users { get; set; }

    /// <summary>The settings that CONFIG SET replicates.</summary>
    public ClusterSettings Settings { get; set; } = ClusterSettings.Default;

    /// <summary>The state of the shard; null outside a deployment, and inside a staging area.</summary>
    public ShardState? Shard { get; set; }

    /// <summary>The session of the current request; null for an internal one.</summary>
    public Session? Session { get; set; }

    /// <summary>True if the current command is a large one, and so runs off the replication thread (rule R27).</summary>
    public bool IsOffThread => LargeLimits is not null;

    /// <summary>The limits of the current command if it is a large one. Staging has them, but no <see cref="LargeBudget"/>.</summary>
    public LargeCommandLimits? LargeLimits { get; set; }

    /// <summary>The budget of the current command if it is a large one (rule R27); otherwise null.</summary>
    public LargeCommandBudget? LargeBudget { get; set; }

    /// <summary>The work that one atomic scope may do.</summary>
    public long AtomicWorkMax => LargeBudget?.Limits.WorkBytes ?? databases.Budget.AtomicWorkBytes;

    /// <summary>Derives the seed of the current command from its position in the log, with the finalizer of SplitMix64.</summary>
    /// <param name="replyBytes">The length of the request's earlier replies, which stands for the position below level 3.</param>
    public long RandomSeed(int replyBytes)
    {
        var position = Rules.SeedsByCommandNumber ? databases.Outcomes.Next : replyBytes;
        var bits = unchecked(((ulong)Index.Value << 32) + (ulong)position + 0x9E3779B97F4A7C15);
        bits = unchecked((bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9);
        bits = unchecked((bits ^ (bits >> 27)) * 0x94D049BB133111EB);
        return (long)((bits ^ (bits >> 31)) >> 1);
    }

    /// <summary>
    /// Returns the TIME of a script, in Unix microseconds. From level 6 it is later than that of every earlier script, also within one
    /// entry, which fencing tokens rely on (rule R32). A script takes over a microsecond, so this stays close to the timestamp.
    /// </summary>
    public long NextScriptTime() => Rules.HasUniqueScriptTime ? ScriptTime = Math.Max(Timestamp * 1000, ScriptTime + 1) : Timestamp * 1000;

    /// <summary>Creates the context for a command that runs in the hidden databases of a staging area.</summary>
    public ApplyContext ForStaged(Databases staged) => new(staged, sessions, null) { Index = Index, Timestamp = Timestamp, Rules = Rules };
}
