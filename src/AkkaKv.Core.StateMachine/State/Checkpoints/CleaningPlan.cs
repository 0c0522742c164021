namespace AkkaKv.Core.State;

/// <summary>The limits within which a checkpoint cleans data files.</summary>
/// <param name="FileBytesMax">The size of a full data file.</param>
/// <param name="CopiedBytesMax">The most live bytes to copy out of intact files.</param>
/// <param name="IsSpaceLow">True to free disk space even at a high cost in writes.</param>
internal readonly record struct CleaningLimits(long FileBytesMax, long CopiedBytesMax, bool IsSpaceLow)
{
    /// <summary>False if the disk lacks the space that a small store would spend on saving writes.</summary>
    public bool SavesWrites { get; init; } = true;

    /// <summary>Returns false for a file that is not cleaned, because replacing it would free no space.</summary>
    public Func<DataFileId, bool> CanFree { get; init; } = static _ => true;

    /// <summary>Returns true for a file that is cleaned before others, however few dead items it has.</summary>
    public Func<DataFileId, bool> MustErase { get; init; } = static _ => false;
}

/// <summary>
/// Chooses the data files that a checkpoint replaces. It writes their live keys again from memory, like dirty ones, so cleaning, merging
/// and repair have no write path of their own.
/// </summary>
internal sealed class CleaningPlan
{
    /// <summary>A file is cleaned only if its live bytes are at most this many times its dead ones, so cleaning always ends.</summary>
    public const int CopiedPerFreedMax = 15;

    /// <summary>The dead bytes that stay for each live one. Uniform overwrites then write each value 1.5 times.</summary>
    private const double DeadPerLiveMax = 0.7;

    /// <summary>The same while they fill at most <see cref="DeadFilesMax"/> files. Each value is then written 1.1 times.</summary>
    private const double CheapDeadPerLiveMax = 1.75;
    private const int DeadFilesMax = 40;

    /// <summary>A file is small if it has less than a full one divided by this number.</summary>
    private const int SmallDivisor = 4;

    /// <summary>A table's small files are merged when it has more than this.</summary>
    private const int SmallFilesMax = 8;

    private readonly Dictionary<FileGroup, bool> _isReplaced = [];
    private readonly CleaningLimits _limits;

    /// <summary>Makes the plan on the replica's thread, while no checkpoint is being written.</summary>
    /// <param name="isIntact">Returns false for a file that is damaged or gone.</param>
    public CleaningPlan(KeyValueState state, CleaningLimits limits, Func<DataFileId, bool> isIntact)
    {
        _limits = limits;
        var tables = state.Tables.Select(static found => found.Table.Files.ListFiles()).ToList();
        var files = tables.SelectMany(static files => files).ToList();
        foreach (var file in files.Where(file => file.Count == 0 || !isIntact(file.Id))) Replace(file);

        foreach (var file in files.Where(file => limits.MustErase(file.Id) && limits.CanFree(file.Id))) ReplaceWithinLimit(file);
        Erases = files.Exists(file => limits.MustErase(file.Id) && Replaces(file));

        var candidates = files.FindAll(file => !Replaces(file) && limits.CanFree(file.Id));
        var excessBytes = FreedBytes + candidates.Sum(static file => file.DeadBytes) - DeadBytesMaxBeside(state.Size.Bytes, limits);
        foreach (var file in candidates.Where(IsWorthCleaning).OrderBy(static file => (double)file.Bytes / file.ItemBytes))
            if (FreedBytes < excessBytes) ReplaceWithinLimit(file);

        foreach (var table in tables)
        {
            var small = table.FindAll(file => !Replaces(file) && IsSmall(file) && limits.CanFree(file.Id));
            if (small.Count > SmallFilesMax) small.ForEach(ReplaceWithinLimit);
        }

        FileCount = files.Count;
        KeptBytes = files.Where(file => !Replaces(file)).Sum(static file => file.Length);
    }

    /// <inheritdoc cref="CleaningLimits.FileBytesMax"/>
    public long FileBytesMax => _limits.FileBytesMax;

    /// <summary>The live bytes of the replaced files.</summary>
    public long CopiedBytes { get; private set; }

    /// <summary>The dead bytes of the replaced files.</summary>
    public long FreedBytes { get; private set; }

    /// <summary>The length of the other files.</summary>
    public long KeptBytes { get; }

    /// <summary>The number of files that the state knows. A flush or a failed checkpoint makes it forget some.</summary>
    public int FileCount { get; }

    /// <summary>True if it replaces a file of <see cref="CleaningLimits.MustErase"/>.</summary>
    public bool Erases { get; }

    public bool Replaces(FileGroup file) => _isReplaced.ContainsKey(file);

    /// <summary>Returns the dead bytes that cleaning leaves in the files.</summary>
    public static double DeadBytesMaxBeside(long liveBytes, CleaningLimits limits) => limits switch
    {
        { IsSpaceLow: true } => 0,
        { SavesWrites: false } => DeadPerLiveMax * liveBytes,
        _ => Math.Clamp(DeadFilesMax * limits.FileBytesMax, DeadPerLiveMax * liveBytes, CheapDeadPerLiveMax * liveBytes),
    };

    private static bool IsWorthCleaning(FileGroup file) => file.Bytes <= CopiedPerFreedMax * file.DeadBytes;

    private bool IsSmall(FileGroup file) =>
        file.ItemBytes < FileBytesMax / SmallDivisor && file.ItemCount < DataFile.CountMax / SmallDivisor;

    private void ReplaceWithinLimit(FileGroup file)
    {
        if (CopiedBytes + file.Bytes <= _limits.CopiedBytesMax) Replace(file);
    }

    private void Replace(FileGroup file)
    {
        if (!_isReplaced.TryAdd(file, true)) return;
        CopiedBytes += file.Bytes;
        FreedBytes += file.DeadBytes;
    }
}
