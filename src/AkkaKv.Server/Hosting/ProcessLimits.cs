using System.Runtime;
using AkkaKv.Core;
using AkkaKv.Hosting;
using AkkaKv.Transfer;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Server.Hosting;

/// <summary>What the limits of a container or a service leave to the runtime, and what follows from that for a server.</summary>
/// <param name="HeapBytes">The limit of the managed heap; 0 if there is none.</param>
/// <param name="ContainerBytes">The cgroup's limit, if the heap's follows from it; otherwise 0.</param>
/// <param name="HasServerGc">Whether the server GC runs. With one CPU, the runtime falls back to the workstation GC.</param>
internal sealed record ProcessLimits(long HeapBytes, long ContainerBytes, bool HasServerGc)
{
    private const string HeapLimitKey = "GCHeapHardLimit";

    /// <summary>What the process cannot give back outside the heap: the runtime's data, the JIT's code and thread stacks.</summary>
    private const long ProcessBytes = 64L << 20;

    /// <summary>A lower <c>memory.high</c> counts as this much, because the runtime refuses a limit that it has already exceeded.</summary>
    private const long ContainerBytesMin = 32L << 20;

    public static ProcessLimits Current { get; } = Measure();

    /// <summary>
    /// The default of <c>max-memory</c>: 60% of a container, or two thirds of a heap that the operator has limited. Without it, a store
    /// would refuse writes only at its hard limit, and a cache would never evict.
    /// </summary>
    private long DataBytes => ContainerBytes > 0
        ? Math.Min(
            ContainerBytes * 3 / 5, HeapTable.DataBytesMaxIn(Math.Max(ContainerBytes * 3 / 4, HeapBytes - HeapTable.FragmentationBytes)))
        : Math.Min(HeapBytes * 2 / 3, HeapTable.DataBytesMaxIn(HeapBytes));

    /// <summary>The limit for data that consists of large collections.</summary>
    private long LowestDataBytes => HeapBytes / 3;

    /// <summary>
    /// Returns the heap limit for a container. The runtime's 75% would leave too little beside the data, and most of the rest unused. A
    /// 32nd stays for the collector's tables, the allowance of sockets and the page cache.
    /// </summary>
    public static long HeapBytesIn(long containerBytes) =>
        Math.Max(containerBytes * 3 / 4, containerBytes - ProcessBytes - (containerBytes / 32));

    /// <summary>Returns the options with memory limits that suit the heap, unless they set them or explicitly set none.</summary>
    public KeyValueStoreOptions ApplyTo(KeyValueStoreOptions options) => options with
    {
        MaxMemory = options.Source.SetsMaxMemory ? options.MaxMemory : DataBytes,
        LowestMaxMemory = options.Source.SetsMaxMemory ? 0 : LowestDataBytes,
        DefaultCommandMemory = ContainerBytes > 0 ? ContainerBytes / 8 : options.DefaultCommandMemory,
    };

    /// <summary>Logs how the limits affect a server whose options come from <see cref="ApplyTo"/>.</summary>
    public void Log(KeyValueStoreOptions options, ILogger log)
    {
        if (!options.Source.SetsMaxMemory && HeapBytes > 0)
        {
            log.LogInformation(
                "max-memory is not set, so the {Data} is limited to {Limit} for a heap limit of {Heap}. Large collections lower that to as "
                + "little as {Lowest}",
                options.Tiering ? "resident data" : "data",
                TextFormat.Bytes(options.MaxMemory), TextFormat.Bytes(HeapBytes), TextFormat.Bytes(LowestDataBytes));
        }

        if (!HasServerGc)
            log.LogWarning("The workstation GC is in use, whose pauses can outlast a lease. With one CPU, set DOTNET_PROCESSOR_COUNT=2");
    }

    /// <summary>Reads the limits, and derives the heap's from a container's, unless the operator has set it.</summary>
    private static ProcessLimits Measure()
    {
        var heap = HeapLimit();
        var container = IsHeapLimitConfigured() ? 0 : ContainerBytesOf(heap);
        if (container == 0) return new ProcessLimits(heap, ContainerBytes: 0, GCSettings.IsServerGC);

        AppContext.SetData(HeapLimitKey, (ulong)HeapBytesIn(container));
        GC.RefreshMemoryLimit();
        return new ProcessLimits(HeapLimit(), container, GCSettings.IsServerGC);
    }

    /// <summary>Returns the lower of a cgroup's two limits, or 0. The runtime has given the heap 75% of <c>memory.max</c>.</summary>
    private static long ContainerBytesOf(long heapBytes)
    {
        var max = heapBytes * 4 / 3;
        var available = max > 0 ? max : GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        return ControlGroup.ReadHighLimit() is { } high && high < available ? Math.Max(high, ContainerBytesMin) : max;
    }

    private static long HeapLimit() => GC.GetConfigurationVariables().GetValueOrDefault(HeapLimitKey) as long? ?? 0;

    /// <summary>The runtime does not tell where its limit comes from. The variables for one kind of heap have the same prefix.</summary>
    private static bool IsHeapLimitConfigured() =>
        Environment.GetEnvironmentVariables().Keys.Cast<string>().Any(static name => name.Contains(HeapLimitKey, StringComparison.Ordinal))
        || (AppContext.GetData("System.GC.HeapHardLimit") ?? AppContext.GetData("System.GC.HeapHardLimitPercent")) is not null;
}
