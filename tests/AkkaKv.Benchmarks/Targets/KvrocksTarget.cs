namespace AkkaKv.Benchmarks.Targets;

/// <summary>One Kvrocks server that fsyncs its write-ahead log before it replies. docs/performance.md explains the options.</summary>
internal sealed class KvrocksTarget : RedisTarget
{
    private KvrocksTarget(string program, int port, string[] options)
        : base(program, port, RedisMode.Durable, options)
    {
    }

    public override string Name => "Kvrocks, one server";

    public override string Guarantees => "not replicated. A write is fsynced before its reply";

    public override bool Forks => false;

    /// <summary>Starts the server with additional arguments, and waits until it replies.</summary>
    public static Task<RedisTarget> StartAsync(string program, int port, params string[] options) =>
        StartAsync(new KvrocksTarget(program, port, options));

    protected override string[] ArgumentsOf(int server) =>
    [
        "--dir", DataDirectory(server), "--rocksdb.write_options.sync", "yes",
        "--rocksdb.wal_ttl_seconds", "0", "--rocksdb.wal_size_limit_mb", "0",
    ];
}
