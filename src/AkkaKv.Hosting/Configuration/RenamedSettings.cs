namespace AkkaKv.Hosting.Configuration;

/// <summary>The settings that earlier releases knew under another name. Both names are accepted, but not in the same file.</summary>
internal static class RenamedSettings
{
    private static readonly Dictionary<string, string> FormerPaths = new()
    {
        ["akkakv.log-retention"] = "akkakv.log-kept",
        ["akkakv.tls.ca-file"] = "akkakv.tls.authority-file",
    };

    public static bool IsFormerPath(string path) => FormerPaths.ContainsValue(path);

    /// <summary>Returns the key under which a renamed setting is to be read: the former one if only the user's file sets it.</summary>
    /// <param name="section">The section that contains the setting.</param>
    /// <param name="key">The current key within that section.</param>
    /// <exception cref="ConfigurationProblemException">The file sets both names.</exception>
    public static string ResolveKey(SettingsSection section, string key)
    {
        var formerPath = FormerPaths[$"{section.Path}.{key}"];
        var formerKey = formerPath[(section.Path.Length + 1)..];
        if (section.FromFile(formerKey) is null || section.FromVariable(key) is not null)
            return key;

        return section.FromFile(key) is null
            ? formerKey
            : throw section.Problem(key, $"its former name {formerPath} is also set; remove one of the two");
    }
}
