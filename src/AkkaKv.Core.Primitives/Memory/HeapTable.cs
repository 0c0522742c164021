using System.Runtime.CompilerServices;

namespace AkkaKv.Core;

/// <summary>
/// Divides one server's heap into shares, and counts their use; see docs/internals/memory.md. The data's share is <c>max-memory</c>.
/// The others divide the rest, and borrow what the data does not use, so their limits fall as the data grows. At any size of the data they
/// add up to less than the heap. The remainder is for the runtime and for garbage. For any thread.
/// </summary>
internal sealed class HeapTable
{
    /// <summary>The least heap beside the data. It leaves 16 MiB to a command on a full store.</summary>
    public const long BesideDataBytesMin = 96L << 20;

    /// <summary>
    /// What is kept back from the runtime's limit for fragmentation, as far as <see cref="BesideDataBytesMin"/> remains. A compaction
    /// cannot move an array that a thread is copying, sending or writing, and may leave the space before it empty: up to one region for
    /// large objects.
    /// </summary>
    public const long FragmentationBytes = 32L << 20;

    /// <summary>Stands for the size of a heap without a limit. Sums of shares do not overflow with it.</summary>
    private const long UnlimitedBytes = 1L << 52;

    /// <summary>The heap beside the data's share is divided into this many parts.</summary>
    private const int Parts = 24;

    /// <summary>The parts of <see cref="HeapLimit.CommandBytes"/>. <see cref="HeapShare.Command"/> has twice as many.</summary>
    private const int CommandParts = 4;

    private readonly long[] _used = new long[Enum.GetValues<HeapShare>().Length];
    private readonly long _partBytes;

    /// <summary>What the command's share takes from that of the data, see <see cref="HeapLimit.LoadReserveBytes"/>.</summary>
    private readonly long _loadReserveBytes;

    /// <summary>Creates the table of a heap without a limit.</summary>
    public HeapTable()
        : this(UnlimitedBytes, maxMemory: 0)
    {
    }

    /// <param name="heapBytes">The size beyond which an allocation fails.</param>
    /// <param name="maxMemory">The setting <c>max-memory</c>. If it is 0, the data gets three quarters of the heap.</param>
    public HeapTable(long heapBytes, long maxMemory, bool hasTiering = false)
    {
        var dataBytes = Math.Min(maxMemory > 0 ? maxMemory : heapBytes / 4 * 3, DataBytesMaxIn(heapBytes));
        IsLimited = heapBytes != UnlimitedBytes;
        HeapBytes = heapBytes - (IsLimited ? Math.Clamp(heapBytes - dataBytes - BesideDataBytesMin, 0, FragmentationBytes) : 0);
        _partBytes = (HeapBytes - dataBytes) / Parts;
        Limit = new HeapLimit(dataBytes, CommandParts * _partBytes);
        _loadReserveBytes = hasTiering ? Limit.LoadReserveBytes : 0;
    }

    /// <summary>
    /// The size that is divided: the runtime's limit, less what is kept back for <see cref="FragmentationBytes">fragmentation</see>.
    /// </summary>
    public long HeapBytes { get; }

    public bool IsLimited { get; }

    public HeapLimit Limit { get; }

    /// <summary>What old versions may borrow: up to half of the share for clients, while no client needs it.</summary>
    public long BorrowableClientBytes => Math.Max(0, Math.Min(LeftOf(HeapShare.Clients), LimitOf(HeapShare.Clients) / 2));

    /// <summary>
    /// Set by the host, and called before much is allocated. It may pause the caller to collect garbage, for which no share has room.
    /// </summary>
    public Action CollectGarbage { get; set; } = static () => { };

    /// <summary>Set by the gateway. It frees what clients hold beyond their share, and returns true until that is done.</summary>
    public Func<bool> EvictClients { get; set; } = static () => false;

    /// <summary>Returns the largest share that the data can have in a heap, whatever <c>max-memory</c> says.</summary>
    public static long DataBytesMaxIn(long heapBytes) => Math.Max(heapBytes - BesideDataBytesMin, heapBytes / 3);

    /// <summary>Returns the <see cref="HeapBytes"/> of a table with this limit, rounded down.</summary>
    public static long HeapBytesOf(HeapLimit limit) => limit.DataBytes + (limit.CommandBytes / CommandParts * Parts);

    /// <summary>Returns the current limit of a share.</summary>
    public long LimitOf(HeapShare share) => LimitOf(share, UsedOf(HeapShare.Data));

    /// <summary>Returns the limit of a share beside data of this size.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)] // Each request asks, and the share is a constant.
    public long LimitOf(HeapShare share, long dataBytes)
    {
        var unused = Math.Max(0, Limit.DataBytes - _loadReserveBytes - dataBytes);
        return share switch
        {
            HeapShare.Data => Limit.DataBytes - _loadReserveBytes,
            // 8 parts, and half of the unused memory.
            HeapShare.Command => _loadReserveBytes + (2 * Limit.CommandBytesBeside(dataBytes + _loadReserveBytes)),
            HeapShare.Clients => (6 * _partBytes) + (unused / 4),
            HeapShare.OldVersions => (3 * _partBytes) + (unused / 8),
            HeapShare.Log => (2 * _partBytes) + (unused / 16),
            HeapShare.Indexing => _partBytes + (unused / 16),
            _ => throw new ArgumentOutOfRangeException(nameof(share)),
        };
    }

    public long UsedOf(HeapShare share) => Volatile.Read(ref _used[(int)share]);

    /// <summary>Returns what is left of a share; negative if it is exceeded.</summary>
    public long LeftOf(HeapShare share) => LimitOf(share) - UsedOf(share);

    /// <summary>Counts memory in a share, even beyond its limit. A negative amount releases memory.</summary>
    public void Add(HeapShare share, long bytes) => Interlocked.Add(ref _used[(int)share], bytes);

    /// <summary>Sets the use of a share that has a single owner, which measures it.</summary>
    public void Report(HeapShare share, long bytes) => Volatile.Write(ref _used[(int)share], bytes);
}
