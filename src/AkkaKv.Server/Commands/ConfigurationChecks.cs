using System.Collections.Immutable;
using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands.Members;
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
    /// <param name="data">A server's data directory, or null. If it holds a roster, the configured servers are compared with that.</param>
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
                .. hasRoster && RosterFile.Read(LocalFiles.In(data!)) is { } roster
                    ? CheckEntries(options, [.. roster.Members.Select(RosterAddress.ToEndpoint)])
                    : [],
            ]);
        }
        catch (ConfigurationProblemException problem)
        {
            return new(null, [new(Severity.Problem, problem.Message, "hocon/akkakv.conf explains every setting.")]);
        }
    }

    /// <summary>Compares the configured servers with the roster of a running cluster, unless the findings include that already.</summary>
    /// <param name="servers">The servers that have answered.</param>
    public async Task<IEnumerable<Finding>> CheckRunningAsync(ImmutableArray<ServerAddress> servers)
    {
        if (Options is not { Servers.IsEmpty: false } || servers.IsEmpty)
            return [];
        using var channel = new RemoteMemberChannel(servers);
        try
        {
            return await channel.ListAsync(CancellationToken.None).ConfigureAwait(false) is { Version: > 0 } listing
                ? CheckEntries(Options, [.. listing.Members.Select(RosterAddress.ToEndpoint)]).Except(Findings)
                : [];
        }
        catch (Exception e) when (e is KeyValueStoreException or ServerLostException or IOException)
        {
            return [new(Severity.Warning, $"akkakv.servers was not compared with the cluster's members: {e.Message}")];
        }
    }

    private static IEnumerable<Finding> CheckEntries(KeyValueStoreOptions options, ServerEndpoint[] members)
    {
        foreach (var own in OwnAddress.Of(members, options.Servers))
        {
            if (own.Conflict is { } conflict)
                yield return new(Severity.Warning, conflict);
            if (RosterAddress.Differences(own.Combined, own.Listed) is [_, ..] keys)
            {
                yield return new(
                    Severity.Warning,
                    $"The cluster does not know yet that server {own.Listed.Id} has {RosterAddress.Describe(own.Combined, keys)}",
                    "Restart that server with this configuration.");
            }
        }
    }
}
