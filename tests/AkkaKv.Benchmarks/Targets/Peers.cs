namespace AkkaKv.Benchmarks.Targets;

/// <summary>The other stores that AkkaKv is compared with.</summary>
internal static class Peers
{
    /// <summary>Returns a start function for each store that is on the PATH, and reports the missing ones.</summary>
    /// <param name="basePort">The first of 100 consecutive ports.</param>
    public static IEnumerable<Func<Task<Target>>> Find(int basePort)
    {
        if (ChildProcess.Find("etcd") is { } etcd)
            yield return async () => await EtcdTarget.StartAsync(etcd, basePort).ConfigureAwait(false);
        else
            Console.Error.WriteLine("Skipping etcd: etcd is not on the PATH.");

        if (ChildProcess.Find("redis-server") is { } redis)
        {
            yield return () => RedisTarget.StartAsync(redis, basePort + 20, isDurable: true);
            yield return () => RedisTarget.StartAsync(redis, basePort + 40, isDurable: false);
        }
        else
        {
            Console.Error.WriteLine("Skipping Redis: redis-server is not on the PATH.");
        }
    }
}
