using Akka.Configuration;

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

    /// <summary>Returns the key under which a renamed setting is to be read: the former one if the user's file sets it.</summary>
    /// <param name="user">The user's file, without the defaults.</param>
    /// <param name="parent">The path of the section that contains the setting.</param>
    /// <param name="key">The current key within that section.</param>
    /// <exception cref="ConfigurationProblemException">The file sets both names.</exception>
    public static string ResolveKey(Config user, string parent, string key)
    {
        var path = $"{parent}.{key}";
        var formerPath = FormerPaths[path];
        if (!user.HasPath(formerPath))
            return key;

        return user.HasPath(path)
            ? throw ConfigurationProblemException.ForKey(path, $"its former name {formerPath} is also set; remove one of the two")
            : formerPath[(parent.Length + 1)..];
    }
}
