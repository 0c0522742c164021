namespace AkkaKv.Testing;

/// <summary>
/// Shows a process another memory limit for its cgroup, of version 1 or 2, through a mount namespace. A server then derives its limits as
/// in a container, but the kernel does not enforce them. It needs Linux with user namespaces.
/// </summary>
internal static class PretendedContainer
{
    private const string Script = """
        v1=/sys/fs/cgroup/memory$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)/memory.stat
        v2=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/memory.max
        if [ -e "$v2" ]; then mount --bind "$0/max" "$v2"; else mount --bind "$0/stat" "$v1"; fi && exec "$@"
        """;

    /// <summary>Returns a <see cref="ServerUnderTest.Launcher"/>.</summary>
    /// <param name="directory">Receives two files, which must outlive the process.</param>
    public static string[] Launcher(string directory, long bytes)
    {
        File.WriteAllText(Path.Combine(directory, "max"), $"{bytes}\n");
        File.WriteAllText(Path.Combine(directory, "stat"), $"hierarchical_memory_limit {bytes}\n");
        return ["unshare", "--map-root-user", "--mount", "sh", "-c", Script, directory];
    }
}
