using System.Globalization;

namespace AkkaKv.Server.Hosting;

/// <summary>Reads the limit of cgroup v2 that the runtime ignores. Above <c>memory.high</c>, the kernel all but stops a process.</summary>
internal static class ControlGroup
{
    /// <summary>Returns the lowest <c>memory.high</c> of this process's cgroup and of its visible ancestors; null if none is set.</summary>
    /// <param name="process">The process's directory in <c>/proc</c>.</param>
    public static long? ReadHighLimit(string process = "/proc/self")
    {
        if (LinesOf($"{process}/cgroup").FirstOrDefault(static line => line.StartsWith("0::", StringComparison.Ordinal)) is not { } entry)
            return null;

        // A container may see only a subtree of the hierarchy. The fourth field of a mount is that tree's root, and the fifth its place.
        var directories =
            from line in LinesOf($"{process}/mountinfo")
            where line.Contains(" - cgroup2 ", StringComparison.Ordinal)
            let fields = line.Split(' ')
            let below = Path.GetRelativePath(fields[3].Replace(@"\134", @"\", StringComparison.Ordinal), entry[3..]).Split('/')
            where below[0] != ".."
            from depth in Enumerable.Range(0, below.Length + 1)
            select Path.Join([fields[4], .. below[..depth]]);
        return directories.SelectMany(static directory => LinesOf($"{directory}/memory.high"))
            .Min(static text => long.TryParse(text, CultureInfo.InvariantCulture, out var bytes) ? bytes : (long?)null);
    }

    private static string[] LinesOf(string file)
    {
        try
        {
            return File.Exists(file) ? File.ReadAllLines(file) : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
