using System.Collections;
using System.Collections.Immutable;
using System.Text.RegularExpressions;

namespace AkkaKv.Hosting.Configuration;

/// <summary>
/// Maps environment variables to settings by one rule: the path in upper case, with underscores for dots and hyphens. With the suffix
/// <c>_FILE</c>, a variable names a file that holds the value.
/// </summary>
/// <param name="environment">The variables; null if none overrides a setting, and only <c>${NAME}</c> reads the environment.</param>
/// <param name="warnings">Receives the doubts about variables.</param>
internal sealed partial class SettingVariables(IReadOnlyDictionary<string, string>? environment, ConfigurationWarnings warnings)
{
    private const string Prefix = "AKKAKV_";
    private const string FileSuffix = "_FILE";

    private readonly HashSet<string> _known = [];
    private readonly Dictionary<string, string> _namesByPath = [];

    /// <summary>The variables that have provided a setting.</summary>
    public ImmutableArray<string> Used => [.. _namesByPath.Values.Distinct().Order(StringComparer.Ordinal)];

    /// <summary>Returns the variables of this process.</summary>
    public static Dictionary<string, string> OfProcess() => Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().ToDictionary(
        static variable => (string)variable.Key,
        static variable => (string)variable.Value!,
        OperatingSystem.IsWindows() ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal);

    /// <summary>Returns the value of the variable with this exact name; null if it is not set.</summary>
    public string? Get(string name)
    {
        _known.Add(name);
        return environment is null ? Environment.GetEnvironmentVariable(name) : environment.GetValueOrDefault(name);
    }

    /// <summary>Returns the value that a variable gives a setting; null if none does.</summary>
    /// <param name="path">The setting's path in messages.</param>
    /// <param name="aliases">The paths from which the variable's name is derived, in order of precedence.</param>
    /// <exception cref="ConfigurationProblemException">The variable names a file that is unreadable or empty.</exception>
    public string? Find(string path, IEnumerable<string> aliases)
    {
        if (environment is null)
            return null;

        // All aliases are read, so that an overridden one is not reported as unknown.
        var found = aliases.Select(alias => Read(path, alias.ToUpperInvariant().Replace('.', '_').Replace('-', '_'))).ToList();
        if (found.Find(static variable => variable.Value is not null) is not (var name, { } value))
            return null;
        _namesByPath[path] = name;
        return value;
    }

    /// <summary>Returns the variable that has provided a setting; null if none has.</summary>
    public string? NameOf(string path) => _namesByPath.GetValueOrDefault(path);

    /// <summary>Warns of the variables that look like settings, but that no setting has read.</summary>
    public void WarnOfUnknown()
    {
        var candidates = environment?.Where(variable => variable.Key.StartsWith(Prefix, StringComparison.Ordinal)) ?? [];
        foreach (var (name, value) in candidates.OrderBy(static variable => variable.Key, StringComparer.Ordinal))
        {
            if (_known.Contains(name) || OtherPurpose().IsMatch(name) || IsServiceLink(value))
                continue;
            warnings.Add(name, $"no setting has this name, so the variable is ignored{SettingNames.Suggest(name, _known)}");
        }
    }

    private (string Name, string? Value) Read(string path, string name)
    {
        var fileVariable = name + FileSuffix;
        var (value, file) = (GetSetting(name), GetSetting(fileVariable));
        if (value is not null && file is not null)
            throw Problem(path, name, $"{fileVariable} is also set; remove one of the two");
        if (value is ['"', .., '"'] or ['\'', .., '\''])
            warnings.Add(name, "the quotes are part of the value; a variable needs none");
        return file is null ? (name, value) : (fileVariable, ReadFile(path, fileVariable, file));
    }

    private string? GetSetting(string name)
    {
        var value = Get(name);
        if (value is "")
            warnings.Add(name, "the variable is empty, and is ignored");
        return value is null or "" || IsServiceLink(value) ? null : value;
    }

    private string ReadFile(string path, string variable, string file)
    {
        ConfigurationText content;
        try
        {
            content = ConfigurationText.Read(file);
        }
        catch (ConfigurationProblemException e)
        {
            throw Problem(path, variable, e.Message);
        }

        if (content.Text != content.Windows1252Text)
            warnings.Add(variable, $"{file} is not valid UTF-8, and is read as Windows-1252; save it as UTF-8");

        // An empty password would leave the server open, and an empty secret is never meant that way.
        return content.Windows1252Text.TrimEnd('\r', '\n') is { Length: > 0 } value
            ? value
            : throw Problem(path, variable, $"{file} is empty");
    }

    private ConfigurationProblemException Problem(string path, string variable, string problem)
    {
        _namesByPath[path] = variable;
        return ConfigurationProblemException.ForKey(path, problem);
    }

    /// <summary>Kubernetes sets <c>NAME_PORT=tcp://10.0.0.1:6379</c> for each service, and that name may also be a setting's.</summary>
    private static bool IsServiceLink(string value) => ServiceLink().IsMatch(value);

    [GeneratedRegex(@"^(tcp|udp|sctp)://[\[\]0-9a-f.:]+:\d+$")]
    private static partial Regex ServiceLink();

    /// <summary>Matches the program's own variables, and those that Kubernetes sets for a service whose name starts with akkakv.</summary>
    [GeneratedRegex(@"^AKKAKV_(SERVER|AUTH|SUPERVISED|TEST_.*)$|_SERVICE_(HOST|PORT)|_PORT_\d+_(TCP|UDP|SCTP)")]
    private static partial Regex OtherPurpose();
}
