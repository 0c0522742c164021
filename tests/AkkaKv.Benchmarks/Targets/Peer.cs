using AkkaKv.Benchmarks.Reports;

namespace AkkaKv.Benchmarks.Targets;

/// <summary>Another store that AkkaKv is compared with.</summary>
/// <param name="Name">The name in reports, with which the program's reply to <c>--version</c> begins.</param>
/// <param name="Program">The file name of its server.</param>
internal sealed record Peer(string Name, string Program)
{
    public static readonly Peer Redis = new("Redis", "redis-server");
    public static readonly Peer Valkey = new("Valkey", "valkey-server");
    public static readonly Peer Garnet = new("Garnet", "garnet-server");
    public static readonly Peer Kvrocks = new("Kvrocks", "kvrocks");
    public static readonly Peer Etcd = new("etcd", "etcd");

    /// <summary>The name and version of the installed program.</summary>
    public string Description => $"{Name} {Machine.VersionOfProgram(Require())}";

    /// <summary>Returns a start function for each installed store that replicates its writes durably.</summary>
    /// <param name="basePort">The first of 40 consecutive ports.</param>
    public static IEnumerable<Func<Task<Target>>> FindReplicated(int basePort)
    {
        if (Etcd.Find() is { } etcd)
            yield return async () => await EtcdTarget.StartAsync(etcd, basePort).ConfigureAwait(false);
        if (Redis.Find() is { } redis)
            yield return async () => await RedisTarget.StartAsync(redis, basePort + 20, RedisMode.Replicated).ConfigureAwait(false);
    }

    /// <summary>Returns the path of the program, or reports why it is skipped and returns null.</summary>
    public string? Find()
    {
        if (Locate(out var problem) is { } path)
            return path;
        Console.Error.WriteLine($"Skipping {Name}: {problem}");
        return null;
    }

    /// <summary>Returns the path of the program.</summary>
    /// <exception cref="ArgumentException">The program is not installed.</exception>
    public string Require() => Locate(out var problem) ?? throw new ArgumentException($"{Name} is required, but {problem}");

    private string? Locate(out string problem)
    {
        problem = $"{Program} is not on the PATH.";
        if (ChildProcess.Find(Program) is not { } path)
            return null;

        // Valkey's packages install a link named redis-server.
        var version = ChildProcess.TryRun(path, "--version").Output.Split('\n')[0];
        problem = $"{path} reports '{version}'. Put the directory of {Name} earlier on the PATH.";
        return version.StartsWith(Name, StringComparison.OrdinalIgnoreCase) ? path : null;
    }
}
