namespace AkkaKv.Server.Hosting;

/// <summary>
/// Bounds the runtime's array pool, which belongs to no share of the heap. By default it keeps 32 arrays of each size for each CPU, so the
/// buffers of long requests and replies would stay behind with 16 MiB per CPU. Only environment variables configure it.
/// </summary>
internal static class SharedPoolLimit
{
    private const string Prefix = "DOTNET_SYSTEM_BUFFERS_SHAREDARRAYPOOL_";

    /// <summary>Has an effect only before the pool is first used. Variables that the operator has set stay as they are.</summary>
    public static void Apply()
    {
        SetDefault(Prefix + "MAXPARTITIONCOUNT", "1");
        SetDefault(Prefix + "MAXARRAYSPERPARTITION", "16");
    }

    private static void SetDefault(string name, string value) =>
        Environment.SetEnvironmentVariable(name, Environment.GetEnvironmentVariable(name) ?? value);
}
