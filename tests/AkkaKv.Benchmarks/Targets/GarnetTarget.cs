using System.Numerics;

namespace AkkaKv.Benchmarks.Targets;

/// <summary>One Garnet server that writes its append-only file before it replies. docs/performance.md explains the options.</summary>
internal sealed class GarnetTarget : RedisTarget
{
    public const string StoreName = "Garnet, one server";

    /// <summary>The option with which Garnet keeps on disk what exceeds its memory.</summary>
    public const string StorageTier = "--storage-tier";

    /// <summary>Garnet's documentation recommends this size for the hash index, which does not grow by default.</summary>
    private const int IndexBytesPerKey = 16;

    private readonly bool _hasStorageTier;

    private GarnetTarget(string program, int port, string[] options)
        : base(program, port, RedisMode.Durable, options) => _hasStorageTier = options.Contains(StorageTier);

    public override string Name => StoreName;

    public override string Guarantees => "not replicated. A write is in the append-only file before its reply, but is not fsynced";

    public override bool Forks => false;

    /// <summary>Starts the server and waits until it replies.</summary>
    /// <param name="program">The path of garnet-server.</param>
    /// <param name="port">The port on the loopback interface.</param>
    /// <param name="keys">The number of keys to size the index for.</param>
    /// <param name="options">Additional arguments for the program.</param>
    public static Task<RedisTarget> StartAsync(string program, int port, int keys, params string[] options) => StartAsync(
        new GarnetTarget(program, port, ["--index", $"{BitOperations.RoundUpToPowerOf2((ulong)keys * IndexBytesPerKey)}", .. options]));

    protected override string[] ArgumentsOf(int server) =>
    [
        "--aof", "--aof-commit-wait", "--device-type", "RandomAccess", "--aof-size-limit", "1g",
        "--checkpointdir", DataDirectory(server), "--recover",
        .. _hasStorageTier ? ["--logdir", DataDirectory(server)] : Array.Empty<string>(),
    ];
}
