using System.Runtime;
using AkkaKv.Hosting;
using AkkaKv.Transfer;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Server.Hosting;

/// <summary>What the limits of a container or a service leave to the runtime, and what follows from that for a server.</summary>
/// <param name="HeapBytes">The limit of the managed heap: <c>GCHeapHardLimit</c>, or 75% of a cgroup's limit; 0 if there is none.</param>
/// <param name="HasServerGc">Whether the server GC runs. With one CPU, the runtime falls back to the workstation GC.</param>
internal sealed record ProcessLimits(long HeapBytes, bool HasServerGc)
{
    /// <summary>
    /// The heap's size in multiples of the data's. The rest holds garbage, the old versions that a snapshot retains, a large command and
    /// replies. All servers hold the same data, so without a limit they would all run out of memory at once.
    /// </summary>
    private const int HeapPerData = 3;

    public static ProcessLimits Current { get; } =
        new(GC.GetConfigurationVariables().GetValueOrDefault("GCHeapHardLimit") as long? ?? 0, GCSettings.IsServerGC);

    /// <summary>Returns the options with a memory limit that suits the heap, unless they set one or explicitly set none.</summary>
    public KeyValueStoreOptions ApplyTo(KeyValueStoreOptions options) =>
        options.Source.SetsMaxMemory ? options : options with { MaxMemory = HeapBytes / HeapPerData };

    /// <summary>Logs how the limits affect a server whose options come from <see cref="ApplyTo"/>.</summary>
    public void Log(KeyValueStoreOptions options, ILogger log)
    {
        if (!options.Source.SetsMaxMemory && HeapBytes > 0)
        {
            log.LogInformation(
                "max-memory is not set, so the data is limited to {Limit} for a heap limit of {Heap}",
                TextFormat.Bytes(options.MaxMemory), TextFormat.Bytes(HeapBytes));
        }

        if (!HasServerGc)
            log.LogWarning("The workstation GC is in use, whose pauses can outlast a lease. With one CPU, set DOTNET_PROCESSOR_COUNT=2");
    }
}
