using AkkaKv.Lua;

namespace AkkaKv.Core;

/// <summary>
/// The behaviour of the replicated state machine at one <see cref="FeatureLevel"/> (rule R22). Code asks for a feature by name, and does
/// not compare levels. The features of a released level never change.
/// </summary>
internal sealed record Features
{
    public static readonly Features V1 = new()
    {
        Level = FeatureLevel.Initial,
        ScriptPrices = LuaPrices.Flat,
        ValueBytesMax = Limits.ValueBytesMax,
        ScriptBytesMax = Limits.OrdinaryScriptBytesMax,
        UsesLegacyErrors = true,
    };

    public static readonly Features V2 = V1 with { Level = FeatureLevel.V2, ScriptPrices = LuaPrices.ByTime };

    public static readonly Features V3 = V2 with
    {
        Level = FeatureLevel.V3,
        ValueBytesMax = Limits.UploadedValueBytesMax,
        HasCorrectedCommands = true,
        HasLargeCommands = true,
        HasChecksum = true,
        HasRemovalHistory = true,
        HasStaging = true,
        HasClusterSettings = true,
        HasScriptContext = true,
        SeedsByCommandNumber = true,
        ReadsNewDumpEncodings = true,
    };

    public static readonly Features V4 = V3 with
    {
        Level = FeatureLevel.V4,
        ScriptBytesMax = Limits.CommandMemoryBytesMax / Limits.MemoryPerToken,
        HasConfigurableLimits = true,
    };

    public static readonly Features V5 = V4 with { Level = FeatureLevel.V5, HasShards = true };

    public static readonly Features V6 = V5 with
    {
        Level = FeatureLevel.V6,
        ScriptPrices = LuaPrices.ByTimeWithPatterns,
        HasStructuredUsers = true,
        LoadsAnyItem = true,
        StagesLargeCommands = true,
        MergesCodeAtCommit = true,
        AnnouncesRestores = true,
        HasPatches = true,
        StagesIndexes = true,
        HasShardRepair = true,
        EnforcesScriptClusterFlags = true,
        AcceptsAllSpellings = true,
        OrdersUnsortedSets = true,
        LexRangesSpanScores = true,
        HasUniqueScriptTime = true,
        OrdersAllMessages = true,
        HasBackupTime = true,
        HasModuleCategories = true,
        TellsScriptsOfFullDisks = true,
        EstimatesRecords = true,
        OrdersSmallCollections = true,
        IncrementsExpiredFields = true,
        UsesLegacyErrors = false,
    };

    public static readonly Features V7 = V6 with
    {
        Level = FeatureLevel.V7,
        CountsWholeIndexes = true,
        HasMemoryLimits = true,
        ChargesTemporaryMemory = true,
        KeepsPackedFloats = true,
        HasCorrectedQueries = true,
        HasExtendedDefinitions = true,
        HasCheckpoints = true,
    };

    public static readonly Features V8 = V7 with
    {
        Level = FeatureLevel.V8,
        ChecksReachInOneSelector = true,
        BoundsStreamErrors = true,
        ChargesAllWork = true,
        AmortizesStringGrowth = true,
        LimitsIndexingByHeap = true,
        ChangesExpiryAlone = true,
        CorrectsTime = true,
        HasStrictFilters = true,
        ReadsCompactHashes = true,
        DumpsShortBackLengths = true,
        KeepsScriptsWhole = true,
        LimitsDefinitions = true,
        CopiesSmallerCode = true,
    };

    /// <summary>The features of the highest level that this build supports.</summary>
    public static readonly Features Current = V8;

    private static readonly Features[] ByLevel = [V1, V2, V3, V4, V5, V6, V7, V8];

    private Features()
    {
    }

    public int Level { get; private init; }

    /// <summary>The prices of script instructions, unless SCRIPT LIMIT LONG selects the flat ones (rule R24).</summary>
    public LuaPrices ScriptPrices { get; private init; } = LuaPrices.Flat;

    /// <summary>The longest value that the log may contain.</summary>
    public int ValueBytesMax { get; private init; }

    /// <summary>The longest script that the log may contain.</summary>
    public int ScriptBytesMax { get; private init; }

    /// <summary>Commands have the replies and costs that <c>Operations/Legacy</c> does not preserve.</summary>
    public bool HasCorrectedCommands { get; private init; }

    /// <summary>A command beyond the ordinary budget is uploaded, or retried as a large command, instead of failing (rule R27).</summary>
    public bool HasLargeCommands { get; private init; }

    /// <summary>The state has a running checksum of all results (rule R25).</summary>
    public bool HasChecksum { get; private init; }

    /// <summary>The state remembers recent removals, so WATCH notices a key that is created and removed again (rule R21).</summary>
    public bool HasRemovalHistory { get; private init; }

    /// <summary>Restores and imports fill a staging area (rule R26).</summary>
    public bool HasStaging { get; private init; }

    /// <summary>CONFIG SET replicates the <see cref="State.ClusterSettings"/>.</summary>
    public bool HasClusterSettings { get; private init; }

    /// <summary>A script is logged with its user and the counts of its server's subscribers.</summary>
    public bool HasScriptContext { get; private init; }

    /// <summary>A random command is seeded by its number in the entry, instead of the length of the request's earlier replies.</summary>
    public bool SeedsByCommandNumber { get; private init; }

    /// <summary>RESTORE reads the encodings of Redis 8.6 to 8.8 and Valkey 9.</summary>
    public bool ReadsNewDumpEncodings { get; private init; }

    /// <summary>The log holds the members of the cluster, which the MEMBER command changes.</summary>
    public bool HasRosters => Level >= FeatureLevel.Rosters;

    /// <summary>
    /// <c>max-command-time</c> and <c>max-command-memory</c> replace the fixed limits on arguments, scripts, patterns and stream
    /// deliveries.
    /// </summary>
    public bool HasConfigurableLimits { get; private init; }

    /// <summary>A store can be a shard of a deployment.</summary>
    public bool HasShards { get; private init; }

    /// <summary>Users are stored and logged as structures, instead of the text of their ACL rules.</summary>
    public bool HasStructuredUsers { get; private init; }

    /// <summary>
    /// Staging and RESTORE accept everything that commands can create: long strings and elements, overflowed counters, and the key of the
    /// change stream.
    /// </summary>
    public bool LoadsAnyItem { get; private init; }

    /// <summary>A command in a staging area may be a large one.</summary>
    public bool StagesLargeCommands { get; private init; }

    /// <summary>
    /// A staging area holds only the staged scripts and functions, which its commit merges with the store's. Otherwise it begins with a
    /// copy of the store's.
    /// </summary>
    public bool MergesCodeAtCommit { get; private init; }

    /// <summary>A staging area can hold the definitions of derived state.</summary>
    public bool StagesIndexes { get; private init; }

    /// <summary>The commit of a staging area invalidates earlier watches and the ids of the change stream.</summary>
    public bool AnnouncesRestores { get; private init; }

    /// <summary>A move sends only the changes of a key that it has copied before.</summary>
    public bool HasPatches { get; private init; }

    /// <summary>Moves can be cancelled, deferred and abandoned, shards can be replaced, and a deployment has an id (rule S7).</summary>
    public bool HasShardRepair { get; private init; }

    /// <summary>In a deployment, scripts need the flags <c>no-cluster</c> and <c>allow-cross-slot-keys</c> as in Redis.</summary>
    public bool EnforcesScriptClusterFlags { get; private init; }

    /// <summary>Commands accept repeated options, and the spellings of numbers and stream ids that Redis inherits from C.</summary>
    public bool AcceptsAllSpellings { get; private init; }

    /// <summary>SORT BY nosort orders a set alphabetically if the result is stored or goes to a script.</summary>
    public bool OrdersUnsortedSets { get; private init; }

    /// <summary>A lexicographic range finds the members of all scores, instead of those of the lowest.</summary>
    public bool LexRangesSpanScores { get; private init; }

    /// <summary>Every script reads a later TIME than the one before it (rule R32).</summary>
    public bool HasUniqueScriptTime { get; private init; }

    /// <summary>The messages of scripts and of PUBLISH keep one order.</summary>
    public bool OrdersAllMessages { get; private init; }

    /// <summary>The state holds the time of the last verified backup.</summary>
    public bool HasBackupTime { get; private init; }

    /// <summary>ACL rules may name the categories of the types and commands that Redis implements in modules.</summary>
    public bool HasModuleCategories { get; private init; }

    /// <summary>A script can be logged under <see cref="Operations.Shortage.Disk"/>. Otherwise full disks count as full memory.</summary>
    public bool TellsScriptsOfFullDisks { get; private init; }

    /// <summary>The memory of a key is that of its record, instead of the objects that earlier releases stored it in.</summary>
    public bool EstimatesRecords { get; private init; }

    /// <summary>
    /// Small hashes and sets keep their insertion order (<see cref="State.Collections.NameMap"/>), and small sets of integers are listed in
    /// numerical order.
    /// </summary>
    public bool OrdersSmallCollections { get; private init; }

    /// <summary>An increment of a field that has expired, but has not been removed yet, is stored instead of only being replied.</summary>
    public bool IncrementsExpiredFields { get; private init; }

    /// <summary>A query compares all memory of an index with its ceiling (rule R34).</summary>
    public bool CountsWholeIndexes { get; private init; }

    /// <summary>The state holds the memory limits, which are enforced when an entry is applied (rule R23).</summary>
    public bool HasMemoryLimits { get; private init; }

    /// <summary>A command pays for all memory that it holds on the way to its result, including what a rollback would need.</summary>
    public bool ChargesTemporaryMemory { get; private init; }

    /// <summary>Packed 16-bit and 32-bit floats stay exact in RESTORE, and are printed with the digits that Redis prints.</summary>
    public bool KeepsPackedFloats { get; private init; }

    /// <summary>Queries of derived state have the syntax, the order of ties and the replies of Redis 8.</summary>
    public bool HasCorrectedQueries { get; private init; }

    /// <summary>Definitions of derived state may have a form that level 6 cannot decode, so shard 0 records each shard's level.</summary>
    public bool HasExtendedDefinitions { get; private init; }

    /// <summary>Servers store and send their snapshots as checkpoints (rule R37).</summary>
    public bool HasCheckpoints { get; private init; }

    /// <summary>The selector that allows a command on an index must allow the index's prefixes too, instead of any selector.</summary>
    public bool ChecksReachInOneSelector { get; private init; }

    /// <summary>An error quotes only the beginning of a missing consumer group, of its key, and of an unknown option of XCLAIM.</summary>
    public bool BoundsStreamErrors { get; private init; }

    /// <summary>
    /// Commands pay for all that they visit, and scripts have <see cref="LuaMetering.Complete"/>. Otherwise some of that work is free.
    /// </summary>
    public bool ChargesAllWork { get; private init; }

    /// <summary>A string that grows pays for the added bytes. Otherwise it pays for its whole length each time.</summary>
    public bool AmortizesStringGrowth { get; private init; }

    /// <summary>The <see cref="State.DocumentMemory"/> follows from the logged limits, instead of being fixed.</summary>
    public bool LimitsIndexingByHeap { get; private init; }

    /// <summary>A change of an expiry neither loads a value nor writes it again, see <see cref="State.ExpiryChange"/>.</summary>
    public bool ChangesExpiryAlone { get; private init; }

    /// <summary>The state has a <see cref="State.StateParts.ClockLead"/>, and a recovery can set its time back (rule R14).</summary>
    public bool CorrectsTime { get; private init; }

    /// <summary>The FILTER of a new index treats absent fields as Redis 8 does, and has a form that level 7 cannot decode.</summary>
    public bool HasStrictFilters { get; private init; }

    /// <summary>RESTORE reads the compact hashes of Redis 8.10.</summary>
    public bool ReadsCompactHashes { get; private init; }

    /// <summary>DUMP writes streams as Redis 8.8 does: see <see cref="Operations.Rdb.PackedElements.HasTwoBackLengths"/>.</summary>
    public bool DumpsShortBackLengths { get; private init; }

    /// <summary>A <see cref="Operations.Shortage"/> never ends a script between two writes (rule R24).</summary>
    public bool KeepsScriptsWhole { get; private init; }

    /// <summary>A deployment keeps to the <see cref="Sharding.DefinitionLimit"/>.</summary>
    public bool LimitsDefinitions { get; private init; }

    /// <summary>The merge of <see cref="Staging.StagedCode"/> copies the smaller side, and only if that fits into memory.</summary>
    public bool CopiesSmallerCode { get; private init; }

    /// <summary>Commands reply with the <see cref="Operations.Legacy.LegacyErrors"/>.</summary>
    public bool UsesLegacyErrors { get; private init; }

    /// <summary>
    /// Returns the features of a level. A level above this build's, which another server may report, has at least the current ones.
    /// </summary>
    public static Features At(int level) => level > ByLevel.Length ? Current with { Level = level } : ByLevel[Math.Max(level, 1) - 1];
}
