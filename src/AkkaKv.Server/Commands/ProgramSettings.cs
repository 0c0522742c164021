using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using AkkaKv.Server.Hosting;

namespace AkkaKv.Server.Commands;

/// <summary>Reads the settings as all subcommands do: from a file, from the environment, and from the limits of the process.</summary>
internal static class ProgramSettings
{
    /// <summary>The variable that makes a configuration file unnecessary.</summary>
    public const string ServersVariable = "AKKAKV_SERVERS";

    /// <summary>Returns null if there is neither a file nor a list of servers in the environment.</summary>
    /// <exception cref="ConfigurationProblemException">The configuration is unreadable or invalid.</exception>
    public static KeyValueStoreOptions? Read(
        string? file, IReadOnlyDictionary<string, string> environment, Func<KeyValueStoreOptions, bool>? hasRoster = null) =>
        file is not null ? Read(ConfigurationText.Read(file), environment, hasRoster)
        : environment.ContainsKey(ServersVariable) || environment.ContainsKey($"{ServersVariable}_FILE")
            ? Read(ConfigurationText.None, environment, hasRoster)
        : null;

    /// <inheritdoc cref="SettingsReader.Load"/>
    public static KeyValueStoreOptions Read(
        ConfigurationText source, IReadOnlyDictionary<string, string> environment, Func<KeyValueStoreOptions, bool>? hasRoster = null) =>
        ProcessLimits.Current.ApplyTo(SettingsReader.Load(source, environment, hasRoster));
}
