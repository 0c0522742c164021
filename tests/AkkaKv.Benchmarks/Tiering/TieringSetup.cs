using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Tiering;

/// <summary>The sizes of a run with tiering, and how each store is configured for them. docs/performance.md explains the options.</summary>
/// <param name="DataMebibytes">The size of all values.</param>
/// <param name="MemoryMebibytes">The resident memory that a server may use.</param>
/// <param name="Port">The first of 30 consecutive ports.</param>
internal sealed record TieringSetup(int DataMebibytes, int MemoryMebibytes, int Port)
{
    public const int Mebibyte = 1 << 20;

    private const int KeysPerMebibyte = Mebibyte / TieringWorkload.ValueBytes;

    public int Keys => DataMebibytes * KeysPerMebibyte;

    /// <summary>The number of busy keys. Their values take an eighth of the memory, and so fit every store's cache.</summary>
    public int BusyKeys => MemoryMebibytes * KeysPerMebibyte / 8;

    public long MemoryBytes => (long)MemoryMebibytes * Mebibyte;

    public string Title => FormattableString.Invariant($"{DataMebibytes:N0} MiB of values, {MemoryMebibytes:N0} MiB of memory");

    public static TieringSetup From(Flags flags, int dataMebibytes)
    {
        var (data, memory) = (flags.Count("--data-mib", dataMebibytes), flags.Count("--memory-mib", 512));
        return data >= memory
            ? new TieringSetup(data, memory, flags.Number("--port", 21_000))
            : throw new ArgumentException($"--data-mib must be at least --memory-mib, which is {memory}.");
    }

    public Task<LocalCluster> StartAkkaKvAsync(int servers) =>
        LocalCluster.StartAsync(Port, "tiering = on", servers, containerBytes: MemoryBytes);

    public Task<RedisTarget> StartKvrocksAsync(string program) => KvrocksTarget.StartAsync(
        program, Port,
        "--rocksdb.block_cache_size", $"{MemoryMebibytes * 5 / 8}", "--rocksdb.write_buffer_size", $"{MemoryMebibytes / 16}",
        "--rocksdb.enable_blob_files", "yes", "--enable-blob-cache", "yes", "--rocksdb.compression", "no");

    public Task<RedisTarget> StartGarnetAsync(string program) => GarnetTarget.StartAsync(
        program, Port, Keys,
        GarnetTarget.StorageTier, "--memory", $"{MemoryBytes / 8}", "--page", "1m", "--initial-io-record-size", "4608",
        "--readcache", "--readcache-memory", $"{MemoryBytes / 2}", "--readcache-page", "1m",
        "--aof-memory", "16m", "--aof-page-size", "4m", "--minthreads", "256");
}
