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

    public static async Task<int> RunAsync(string? config, int? server, string? data, bool discardDamaged, JoinOptions? join)
    {
        var environment = SettingVariables.OfProcess();
        var options = join is null
            ? ResolveOptions(config, server, data, environment)
            : await JoinAsync(config, server, data, environment, join).ConfigureAwait(false);
        RequireOwnAddress(options.Self);
        return await ServerRunner.RunAsync(options with { DiscardDamaged = discardDamaged }).ConfigureAwait(false);
    }

    /// <summary>Combines the command line, the environment and the configuration file into the options of one server.</summary>
    /// <exception cref="ConfigurationProblemException">One of them is invalid, or they do not select a server.</exception>
    public static KeyValueStoreOptions ResolveOptions(
        string? config, int? server, string? data, IReadOnlyDictionary<string, string> environment)
    {
        var id = server ?? ReadServerVariable(environment);
        bool HasRoster(KeyValueStoreOptions all) => id is { } known && StartingRoster.MayExistIn(all.Select(known, data).DataDirectory);

        var options = ProgramSettings.Read(config, environment, HasRoster) ?? (id is null
            ? ProgramSettings.Read(ConfigurationText.From(LocalConfiguration, "environment"), environment)
            : ProgramSettings.Read(ConfigurationText.None, environment, static _ => true));

        // An id without a list of servers is a forgotten --config. A new, empty store would hide that mistake.
        return options.Servers.IsEmpty && !HasRoster(options)
            ? throw new ConfigurationProblemException(
                $"A server id requires a list of servers: pass --config, or set {ProgramSettings.ServersVariable}. A new server of a "
                + "running cluster needs --join")
            : options.For(id ?? OnlyServerOf(options), data);
    }

    private static Task<KeyValueStoreOptions> JoinAsync(
        string? config, int? server, string? data, IReadOnlyDictionary<string, string> environment, JoinOptions join)
    {
        var id = server ?? ReadServerVariable(environment)
            ?? throw new ConfigurationProblemException($"--join requires this server's id: pass --server, or set {ServerVariable}");
        var source = config is null ? ConfigurationText.None : ConfigurationText.Read(config);
        var options = ProgramSettings.Read(source, environment, static _ => true);
        return options.JoinAsync(id, join with { OnProgress = Console.WriteLine }, data);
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
