using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using AkkaKv.Storage;

namespace AkkaKv.Server.Commands;

/// <summary>What <c>doctor</c> finds in the configuration that <c>serve</c> would use.</summary>
/// <param name="Options">The configuration; null if there is none, or if it is invalid.</param>
/// <param name="Findings">The verdict and the warnings; empty if there is no configuration.</param>
internal sealed record ConfigurationChecks(KeyValueStoreOptions? Options, IReadOnlyList<Finding> Findings)
{
    private static readonly Finding OnlyForJoining = new(
        Severity.Warning, "The configuration lists no servers, so it suits only a server that joins a cluster or has joined one",
        "Start it with serve --join. For a new cluster, set akkakv.servers.");

    public bool IsInvalid => Options is null && Findings.Count > 0;

    /// <param name="file">The configuration file; null if the environment has the configuration, or there is none.</param>
    /// <param name="data">A server's data directory, or null. If it holds a roster, the configured servers are not checked.</param>
    public static ConfigurationChecks Run(string? file, string? data)
    {
        try
        {
            var hasRoster = data is not null && RosterFile.ExistsIn(data);
            var options = ProgramSettings.Read(file, SettingVariables.OfProcess(), read => hasRoster || read.Servers.IsEmpty);
            Finding[] joining = options is { Servers.IsEmpty: true } && !hasRoster ? [OnlyForJoining] : [];
            var count = options?.Servers is { IsEmpty: false } servers ? $": {servers.Length} servers" : "";
            return options is null ? new(null, []) : new(options,
            [
                new(Severity.Good, $"{file ?? "the configuration in the environment"} is valid{count}"),
                .. joining,
                .. options.Source.Warnings.Select(static warning => new Finding(Severity.Warning, warning)),
            ]);
        }
        catch (ConfigurationProblemException problem)
        {
            return new(null, [new(Severity.Problem, problem.Message, "hocon/akkakv.conf explains every setting.")]);
        }
    }
}
