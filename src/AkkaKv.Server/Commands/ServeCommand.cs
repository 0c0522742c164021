using System.Globalization;
using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using AkkaKv.Server.Hosting;

namespace AkkaKv.Server.Commands;

/// <summary>Runs one server in the foreground.</summary>
internal static class ServeCommand
{
    private const string ServerVariable = "AKKAKV_SERVER";

    /// <summary>
    /// One server at the addresses where the console and the subcommands look first. Its data lies apart from that of <c>cluster</c>,
    /// whose first server has the same id.
    /// </summary>
    private const string LocalConfiguration = """
        akkakv {
          servers = [{ id = 1, host = "127.0.0.1", cluster-port = 4051, client-port = 7001, http-port = 8001 }]
          data-directory = "data/local"
        }
        """;

    public static Task<int> RunAsync(string? config, int? server, string? data, bool discardDamaged)
    {
        var options = ResolveOptions(config, server, data, SettingVariables.OfProcess());
        RequireOwnAddress(options.Self);
        return ServerRunner.RunAsync(options with { DiscardDamaged = discardDamaged });
    }

    /// <summary>Combines the command line, the environment and the configuration file into the options of one server.</summary>
    /// <exception cref="ConfigurationProblemException">One of them is invalid, or they do not select a server.</exception>
    public static KeyValueStoreOptions ResolveOptions(
        string? config, int? server, string? data, IReadOnlyDictionary<string, string> environment)
    {
        var id = server ?? ReadServerVariable(environment);

        // An id without a list of servers is a forgotten --config. A new, empty store would hide that mistake.
        var options = ProgramSettings.Read(config, environment) ?? (id is null
            ? ProgramSettings.Read(ConfigurationText.From(LocalConfiguration, "environment"), environment)
            : throw new ConfigurationProblemException(
                $"A server id requires a list of servers: pass --config, or set {ProgramSettings.ServersVariable}"));
        return options.For(id ?? OnlyServerOf(options), data);
    }

    private static int? ReadServerVariable(IReadOnlyDictionary<string, string> environment) =>
        environment.GetValueOrDefault(ServerVariable) is not { Length: > 0 } text ? null
        : int.TryParse(text, CultureInfo.InvariantCulture, out var id) ? id
        : throw new ConfigurationProblemException($"{ServerVariable}: invalid server id '{text}' (example: 1)");

    private static int OnlyServerOf(KeyValueStoreOptions options) => options.Servers is [var only]
        ? only.Id
        : throw new ConfigurationProblemException(
            $"Select a server with --server or {ServerVariable}; akkakv.servers lists "
            + string.Join(", ", options.Servers.Select(static server => server.Id)));

    /// <summary>A name may not resolve yet during boot. Supervisors retry after a runtime failure, but not after exit code 2.</summary>
    /// <exception cref="IOException">The server's own host name does not resolve.</exception>
    private static void RequireOwnAddress(ServerEndpoint self)
    {
        try
        {
            foreach (var port in self.Ports)
                self.ResolveEndpoint(port);
        }
        catch (ConfigurationProblemException problem)
        {
            throw new IOException(problem.Message, problem);
        }
    }
}
