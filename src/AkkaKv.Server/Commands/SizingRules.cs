namespace AkkaKv.Server.Commands;

/// <summary>The rules of docs/sizing.md. That for memory is the default of <c>max-memory</c> in <c>ProcessLimits</c>.</summary>
internal static class SizingRules
{
    /// <summary>The end of advice that follows from a rule.</summary>
    public const string Reference = "See docs/sizing.md.";

    /// <summary>With less, the server's own needs leave too little for the data and for long commands.</summary>
    public const long MemoryBytesMin = 512L << 20;

    /// <summary>With one core, replication competes with clients and checkpoints, and leases can expire.</summary>
    public const int CoresMin = 2;

    /// <summary>The space for the log and the reserve of an empty store.</summary>
    public const long DiskBytesMin = 400_000_000;

    /// <summary>Every write waits for one fsync, so a slower disk bounds one connection to less than 100 writes per second.</summary>
    public static readonly TimeSpan SyncMax = TimeSpan.FromMilliseconds(10);

    /// <summary>Every write takes one or two round trips between the voters.</summary>
    public static readonly TimeSpan RoundTripMax = TimeSpan.FromMilliseconds(10);

    /// <summary>The space for the data files with their dead bytes, the reserve, the log, and a snapshot from another server.</summary>
    public static long DiskBytesFor(long dataBytes) => (4 * dataBytes) + DiskBytesMin;

    public static string Format(TimeSpan time) => FormattableString.Invariant($"{time.TotalMilliseconds:0.0#} ms");
}
