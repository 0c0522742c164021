using System.Globalization;
using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using AkkaKv.Server.Commands.Scaling;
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

    /// <param name="join">The addresses of <c>--join</c>, if any, and the login for them or for the setting <c>join</c>.</param>
    /// <param name="removed">Null without <c>--discard-removed</c>.</param>
    public static async Task<int> RunAsync(
        string? config, int? server, string? data, bool discardDamaged, string? bindHost, JoinOptions join, RemovedData? removed)
    {
        _ = ProcessLimits.Current; // It may raise the heap limit, which the message of a failure names.
        FatalExit.Install();
        IgnoredSignals.Install(Console.WriteLine); // A server may wait to join for a long time before it has a log.
        var hasJoinOption = !join.Servers.IsEmpty;
        var options = SelectServer(config, server, data, SettingVariables.OfProcess(), hasJoinOption);
        var source = options.Source with { File = config is null ? null : Path.GetFullPath(config) };
        options = options with { DiscardDamaged = discardDamaged, Source = source };
        if (bindHost is not null)
            options = (options with { BindHost = bindHost }).ValidateSettings();
        if (!hasJoinOption && options.Join.IsEmpty && removed is not null)
            throw new ConfigurationProblemException("--discard-removed requires --join or the setting join, to find the cluster again");
        if (!hasJoinOption && options.Join.IsEmpty)
            return await ServerRunner.RunAsync(StartingRoster.Apply(options)).ConfigureAwait(false);

        join = join with { Servers = hasJoinOption ? join.Servers : options.Join, OnProgress = Console.WriteLine };
        if (removed is not null)
        {
            await removed.DiscardAsync(
                options.ServerId, options.DataDirectory, cluster => RemovedData.IsRunningAsync(join.WithDefaultsOf(options), cluster))
                .ConfigureAwait(false);
            await removed.AwaitRemovedPeersAsync(join.WithDefaultsOf(options), options.DataDirectory).ConfigureAwait(false);
        }

        var joining = new ClusterJoin(options, join) { IsFromSetting = !hasJoinOption };
        var result = await joining.TryAsync(CancellationToken.None).ConfigureAwait(false);
        if (result == JoinResult.Joined)
            return await ServerRunner.RunAsync(StartingRoster.Apply(joining.Options)).ConfigureAwait(false);
        if (result == JoinResult.NotAdded && removed is not null)
            RemovedData.ForgetRoster(options.DataDirectory);
        return CanWaitAtOwnPorts(joining)
            ? await ServerRunner.RunAsync(joining.Options, joining).ConfigureAwait(false)
            : await ServerRunner.RunAsync(await joining.RunAsync(CancellationToken.None).ConfigureAwait(false)).ConfigureAwait(false);
    }

    /// <summary>Combines the command line, the environment and the configuration file into one server's options.</summary>
    /// <exception cref="ConfigurationProblemException">One of them is invalid, or they do not select a server.</exception>
    public static KeyValueStoreOptions SelectServer(
        string? config, int? server, string? data, IReadOnlyDictionary<string, string> environment, bool hasJoinOption = false)
    {
        var id = server ?? ReadServerVariable(environment);
        bool Joins(KeyValueStoreOptions all) => hasJoinOption || !all.Join.IsEmpty;
        bool NeedsNoServers(KeyValueStoreOptions all) =>
            Joins(all) || (id is { } known && StartingRoster.MayExistIn(all.Select(known, data).DataDirectory));

        var configured = ProgramSettings.Read(config, environment, NeedsNoServers);
        var options = configured ?? (id is null
            ? ProgramSettings.Read(ConfigurationText.From(LocalConfiguration, "environment"), environment)
            : ProgramSettings.Read(ConfigurationText.None, environment, static _ => true));
        if (id is null && (hasJoinOption || (Joins(options) && configured is not { Servers.Length: 1 })))
            throw new ConfigurationProblemException($"--join requires this server's id: pass --server, or set {ServerVariable}");

        // An id without a list of servers is a forgotten --config. A new, empty store would hide that mistake.
        return options.Servers.IsEmpty && !NeedsNoServers(options)
            ? throw new ConfigurationProblemException(
                $"A server id requires a list of servers: pass --config, or set {ProgramSettings.ServersVariable}. A new server of a "
                + "running cluster needs --join")
            : options.Select(id ?? OnlyServerOf(options), data);
    }

    /// <summary>
    /// With <c>--join</c>, a server whose entry in its configuration is out of date still waits, and takes the address that the cluster
    /// has for it. With the setting it fails instead, because its name may not resolve yet, and <c>init</c> must be able to reach it.
    /// </summary>
    private static bool CanWaitAtOwnPorts(ClusterJoin joining)
    {
        if (!joining.CanStartUnjoined)
            return false;
        if (!joining.IsFromSetting && FindOwnEntryProblem(joining.Options) is { } problem)
        {
            Console.WriteLine($"Until it has joined, this server opens no ports, and `akkakv init` cannot reach it: {problem}");
            return false;
        }

        return true;
    }

    private static string? FindOwnEntryProblem(KeyValueStoreOptions options)
    {
        try
        {
            new ClusterPortGuard(options.Validate()).Enforce();
            return ClusterCommand.FindPortProblem([options.Self]);
        }
        catch (ConfigurationProblemException problem)
        {
            return problem.Message;
        }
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
}
