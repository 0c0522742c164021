using Akka.Configuration.Hocon;

namespace AkkaKv.Hosting.Configuration;

/// <summary>Reads the settings of one section: each from its environment variable, else from the user's file, else its default.</summary>
/// <param name="Path">The section's path in messages.</param>
/// <param name="User">The section in the user's file; null if the file lacks it.</param>
/// <param name="Defaults">The section in <c>hocon/akkakv.conf</c>; null if its settings have no defaults.</param>
/// <param name="Origins">The variables and the file.</param>
internal sealed record SettingsSection(string Path, HoconObject? User, HoconObject? Defaults, SettingOrigins Origins)
{
    /// <summary>The paths from which the names of the section's variables are derived, in order of precedence.</summary>
    public IReadOnlyList<string> VariablePaths { get; init; } = [Path];

    public SettingsSection Section(string key) =>
        new($"{Path}.{key}", User?.GetKey(key)?.GetObject(), Defaults?.GetKey(key)?.GetObject(), Origins);

    /// <summary>Returns whether a variable or the user's file sets a key.</summary>
    public bool IsSet(string key) => FromVariable(key) is not null || FromFile(key) is not null;

    public string? FromVariable(string key) => Origins.Variables.Find($"{Path}.{key}", VariablePaths.Select(path => $"{path}.{key}"));

    public HoconValue? FromFile(string key) => User?.GetKey(key);

    public string ReadString(string key) =>
        FindText(key) ?? throw Problem(key, "has no value, or is not a string; remove the setting, or write \"\" for none");

    public string ReadNonEmptyString(string key) => FindText(key) is { Length: > 0 } text ? text : throw Problem(key, "must not be empty");

    /// <summary>Returns the index of the setting's value in <paramref name="names"/>, ignoring case.</summary>
    public int ReadChoice(string key, IReadOnlyList<string> names)
    {
        var name = ReadNonEmptyString(key).Trim();
        return names.ToList().FindIndex(candidate => candidate.Equals(name, StringComparison.OrdinalIgnoreCase)) is >= 0 and var index
            ? index
            : throw Problem(key, $"invalid value '{name}' (use one of {string.Join(", ", names)})");
    }

    /// <summary>Reads a list of strings, whose default is empty. A variable, or a single string, separates them by commas.</summary>
    public IEnumerable<string> ReadList(string key)
    {
        IEnumerable<string?> parts = FromVariable(key) is { } text ? [text] : FromFile(key) switch
        {
            null => [],
            var list when list.Values.Exists(static part => part.IsArray()) => list.GetArray().Select(static item => item.GetString()),
            var single => [single.GetString()],
        };
        return parts.SelectMany(part => (part ?? throw Problem(key, "must be a list of strings"))
            .Split([',', ' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries));
    }

    public bool ReadBoolean(string key) => Read(key, "boolean", "on", SettingFormats.ParseBoolean);

    /// <summary>Reads a boolean that has a third value, for which it returns null.</summary>
    public bool? ReadBooleanOr(string key, string third) =>
        third.Equals(FindText(key)?.Trim(), StringComparison.OrdinalIgnoreCase)
            ? null
            : Read(key, "boolean", $"on; or use {third}", SettingFormats.ParseBoolean);

    public int ReadInteger(string key)
    {
        var number = Read(key, "integer", "10", SettingFormats.ParseInteger);
        OptionsValidator.RequireInRange(number, int.MinValue, int.MaxValue, $"{Path}.{key}");
        return (int)number;
    }

    /// <param name="plausibleMin">A smaller number without a unit gets a warning. Earlier releases accept it, so it is no error.</param>
    public long ReadSize(string key, long max = long.MaxValue, long plausibleMin = 1 << 20)
    {
        // Earlier releases read a missing value as 0, so such a file must still start.
        var doubt = string.IsNullOrEmpty(FindText(key)) ? "has no value, which counts as 0" : null;
        var size = doubt is null ? Read(key, "size", "64KiB", text => SettingFormats.ParseSize(text, out doubt)) : 0;
        Warn(key, doubt ?? SettingFormats.DoubtBareSize(FindText(key)!.Trim(), plausibleMin));
        OptionsValidator.RequireInRange(size, 0, max, $"{Path}.{key}");
        return size;
    }

    public TimeSpan ReadDuration(string key)
    {
        string? doubt = null;
        var duration = Read(key, "duration", "400ms", text => SettingFormats.ParseDuration(text, out doubt));
        Warn(key, doubt);
        return duration;
    }

    public void Warn(string key, string? doubt)
    {
        if (doubt is not null)
            Origins.Warn($"{Path}.{key}", doubt);
    }

    public ConfigurationProblemException Problem(string key, string problem) =>
        ConfigurationProblemException.ForKey($"{Path}.{key}", problem);

    private T Read<T>(string key, string type, string example, Func<string, T?> parse)
        where T : struct
    {
        var text = FindText(key)?.Trim() ?? throw Problem(key, $"has no value, or is not a single {type} (example: {example})");
        return parse(text) ?? throw Problem(key, $"invalid {type} '{text}' (example: {example})");
    }

    /// <summary>Returns the setting's text; null if its value is null, a list or a section.</summary>
    private string? FindText(string key) =>
        FromVariable(key) ?? (FromFile(key) ?? Defaults?.GetKey(key) ?? throw Problem(key, "required setting is missing")).GetString();
}
