using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace AkkaKv.Hosting.Configuration;

/// <summary>Rejects the names in a file that are no settings, and suggests the name that was probably meant.</summary>
internal static class SettingNames
{
    private const string Section = SettingsReader.Section;

    /// <exception cref="ConfigurationProblemException">The file has a name that <paramref name="defaults"/> lacks.</exception>
    public static void RejectUnknown(Config user, HoconObject defaults)
    {
        foreach (var (key, value) in user.AsEnumerable())
        {
            if (key == Section)
                RejectUnknown(value, defaults, Section);
            else if (defaults.Items.ContainsKey(key))
                throw ConfigurationProblemException.ForKey(key, $"this setting belongs inside {Section} {{ }}");
            else if (key != "akka")
                throw ConfigurationProblemException.ForKey(key, "unknown section (expected akkakv or akka)");
        }
    }

    /// <summary>Returns the end of a message that suggests one of the known names, or an empty string if none is similar.</summary>
    public static string Suggest(string name, IEnumerable<string> known) =>
        known.FirstOrDefault(candidate => Letters(candidate).SequenceEqual(Letters(name))) is { } similar ? $"; use {similar}"
        : RedisConfiguration.EquivalentOf(name) is { } equivalent ? $"; for Redis's {name}: {equivalent}"
        : "";

    private static void RejectUnknown(HoconValue section, HoconObject defaults, string path)
    {
        if (!section.IsObject())
            throw ConfigurationProblemException.ForKey(path, "must be a section in braces");

        foreach (var (key, value) in section.GetObject().Items)
        {
            if (RenamedSettings.IsFormerPath($"{path}.{key}"))
                continue;
            if (!defaults.Items.TryGetValue(key, out var known))
                throw ConfigurationProblemException.ForKey($"{path}.{key}", $"unknown setting{Suggest(key, defaults.Items.Keys)}");
            if (known.IsObject())
                RejectUnknown(value, known.GetObject(), $"{path}.{key}");
        }
    }

    private static IEnumerable<char> Letters(string name) => name.Where(char.IsLetterOrDigit).Select(char.ToLowerInvariant);
}
