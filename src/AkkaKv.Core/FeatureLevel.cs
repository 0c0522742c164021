namespace AkkaKv.Core;

/// <summary>
/// The versions of the replicated state machine (rule R22). An entry is applied by the rules of the level that the log had reached before
/// it, so replies, error texts and costs of a released level never change.
/// </summary>
internal static class FeatureLevel
{
    /// <summary>The level of a log that contains no <c>RaiseLevel</c> command.</summary>
    public const int Initial = 1;

    /// <summary>Adds SCRIPT LIMIT, and prices script instructions by the time that they take.</summary>
    public const int V2 = 2;

    /// <summary>
    /// Adds staging and the running checksum, seeds random commands by their position in the entry, and corrects the commands that
    /// <c>Operations/Legacy</c> preserves.
    /// </summary>
    public const int V3 = 3;

    /// <summary>
    /// Adds rosters, and replaces the fixed limits on arguments, scripts, patterns and stream deliveries with <c>max-command-time</c> and
    /// <c>max-command-memory</c>.
    /// </summary>
    public const int V4 = 4;

    /// <summary>Adds shards.</summary>
    public const int V5 = 5;

    /// <summary>
    /// Stores users in a structured form, lets staging accept everything that commands can create, merges a restore's functions and scripts
    /// at its commit, marks the change ids of a restored store, applies patches in moves, enforces the cluster flags of scripts, and lets
    /// moves be cancelled and shards be replaced. It also accepts Redis's other spellings of numbers and options, orders SORT BY nosort as
    /// Redis does, prices Lua patterns by their time, and allows large commands in a staging area and long compressed strings in RESTORE.
    /// Each script reads a TIME of its own. The messages of scripts and of PUBLISH keep one order. Lexicographic ranges span scores, and
    /// the leader chooses a primary.
    /// </summary>
    public const int V6 = 6;

    /// <summary>The highest level that this build supports.</summary>
    public const int Current = V6;
}
