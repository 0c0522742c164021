using System.CommandLine;
using AkkaKv.Core;
using AkkaKv.Hosting;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands.Members;
using AkkaKv.Server.Commands.Recovery;
using AkkaKv.Server.Commands.Scaling;
using AkkaKv.Server.Commands.Shards;
using AkkaKv.Storage;
using AkkaKv.Transfer;
using AkkaKv.Verification.Load;
using static AkkaKv.Server.Commands.CommonOptions;

namespace AkkaKv.Server.Commands;

/// <summary>Defines the subcommands and their options, and runs the one that the arguments select.</summary>
internal static class ServerCommandLine
{
    /// <summary>Returns whether the arguments are a valid use of a subcommand.</summary>
    public static bool IsValid(string[] arguments) => Parse(arguments).Errors.Count == 0;

    /// <summary>Runs a subcommand.</summary>
    /// <param name="arguments">The result of <see cref="SubcommandArguments.Arrange"/>.</param>
    /// <returns>An <see cref="ExitCode"/>.</returns>
    public static async Task<int> RunAsync(string[] arguments)
    {
        var parsed = Parse(arguments);
        if (parsed.Errors.Count > 0)
        {
            foreach (var error in parsed.Errors)
                Console.Error.WriteLine(error.Message);
            Console.Error.WriteLine(
                parsed.CommandResult.Command is RootCommand ? "See: akkakv --help" : $"See: akkakv {arguments[0]} --help");
            return ExitCode.BadConfiguration;
        }

        try
        {
            // The subcommands handle signals themselves, and exceptions are reported below.
            return await parsed.InvokeAsync(new InvocationConfiguration
            {
                EnableDefaultExceptionHandler = false,
                ProcessTerminationTimeout = null,
            }).ConfigureAwait(false);
        }
        catch (ConfigurationProblemException problem)
        {
            Console.Error.WriteLine(problem.Message);
            return ExitCode.BadConfiguration;
        }
        catch (StorageRefusedException refused)
        {
            Console.Error.WriteLine(refused.Message);
            return ExitCode.BadConfiguration;
        }
        catch (SoftwareTooOldException)
        {
            Console.Error.WriteLine("The data comes from a later release. Nothing is damaged: use the akkakv program of that release.");
            return ExitCode.BadConfiguration;
        }
        catch (DamagedDataException damaged)
        {
            Console.Error.WriteLine(damaged.Message);
            return ExitCode.DamagedData;
        }
        catch (Exception e) when (e is ServerLostException or IOException or UnauthorizedAccessException or StorageFailureException
            or KeyValueStoreException)
        {
            Console.Error.WriteLine(e.Message);
            return ExitCode.RuntimeFailure;
        }
    }

    /// <summary>A password may start with '@', which would otherwise name a response file and be printed in the error.</summary>
    private static ParseResult Parse(string[] arguments) =>
        CreateRoot().Parse(arguments, new ParserConfiguration { ResponseFileTokenReplacer = null });

    private static RootCommand CreateRoot() => new(
        "AkkaKv: a replicated, strongly consistent key-value store that uses the Redis protocol.\n\n"
        + "Without a subcommand, akkakv is a console like redis-cli, for example: akkakv GET color. For its options, run akkakv -h.\n"
        + "Exit codes: 0 success, 1 runtime failure, 2 invalid arguments or configuration, 3 damaged data.")
    {
        CreateCluster(), CreateServe(), InitCommandLine.Create(), StatusCommandLine.Create(), CreateRestart(),
        BackupCommandLine.Create(), CreateRestore(), CreateImport(), ExportCommandLine.Create(), DoctorCommandLine.Create(),
        VerifyCommandLine.Create(), CreateBench(), MemberCommandLine.Create(), ShardCommandLine.Create(), ScaleCommandLine.Create(),
        RecoverCommandLine.Create(),
    };

    private static Command CreateCluster()
    {
        var config = Config("The configuration file. Default: three servers on this machine.");
        var data = Data("The directory in which each server gets a subdirectory. Default: the data-directory setting.");
        var shards = Count(
            "--shards", LocalLayout.ShardsMax,
            $"Run a Redis Cluster of 1 to {LocalLayout.ShardsMax} shards, each with the configured servers on its own ports. "
            + "Default: the shards that the data has.");
        var user = Text(
            "--user", "NAME", $"The ACL user that joins the shards. Its password is {Credentials.PasswordVariable}, or else requirepass.");
        var command = new Command("cluster", "Starts all servers of a configuration on this machine, as separate processes.")
        {
            config, data, shards, user,
        };
        command.SetAction((parsed, _) => ClusterCommand.RunAsync(
            parsed.GetValue(config), parsed.GetValue(data), parsed.GetValue(shards), parsed.GetValue(user), Console.Out));
        return command;
    }

    private static Command CreateServe()
    {
        var config = Config("The configuration file, which is the same on all servers. Variables such as AKKAKV_MAX_MEMORY override it.");
        var server = new Option<int?>("--server")
        {
            Description = "The id of this server in the configuration. Default: AKKAKV_SERVER, or the only server.",
            HelpName = "ID",
        };
        var data = Data("This server's data directory. Default: a subdirectory of the data-directory setting, named after the id.");
        var discard = Flag("--discard-damaged", "Move damaged data aside, and wait to be refilled by the other servers.");
        var discardRemoved = Flag(
            "--discard-removed", "If this server was removed and its cluster still runs, delete its data, and wait to be added again.");
        var deployment = ServersOption.AsAddressList(new("--deployment")
        {
            Description = "Client addresses of shard 0. With them, --discard-removed also deletes the data of a shard that was removed.",
        });
        var bindHost = Text(
            "--bind-host", "HOST",
            "The address that the ports bind, such as 0.0.0.0. Default: the bind-host setting, or the server's host.");
        var command = new Command("serve", "Runs one server in the foreground. Without a configuration, it runs alone on 127.0.0.1:7001.")
        {
            config, server, data, discard, discardRemoved, deployment, bindHost,
        };
        command.Validators.Add(parsed =>
        {
            if (parsed.GetResult(deployment) is not null && parsed.GetResult(discardRemoved) is null or { Implicit: true })
                parsed.AddError("--deployment has an effect only with --discard-removed");
        });
        var join = new JoinOption();
        command.SetAction((parsed, _) => ServeCommand.RunAsync(
            parsed.GetValue(config), parsed.GetValue(server), parsed.GetValue(data), parsed.GetValue(discard), parsed.GetValue(bindHost),
            join.Read(parsed),
            parsed.GetValue(discardRemoved) ? new RemovedData(join.WithLogin(parsed, parsed.GetValue(deployment)), Console.Out) : null));
        return join.AddTo(command);
    }

    private static Command CreateRestart()
    {
        var servers = new ServersOption();
        var timeout = Number("--timeout", 120, "Seconds to wait for each server to become ready again.");
        timeout.Aliases.Add("--patience");
        var restartCommand = new Argument<string[]>("COMMAND")
        {
            Description = "The command that restarts one server, after `--`. {host}, {port} and {id} are replaced for each server.",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new Command(
            "restart",
            "Restarts the servers one at a time, without downtime. Example: akkakv restart -- ssh {host} systemctl restart akkakv\n"
            + "In a deployment, it acts on the shard of --servers.")
        {
            timeout, restartCommand,
        };
        command.SetAction((parsed, _) => new RestartCommand(
            servers.Read(parsed), parsed.GetValue(restartCommand)!, TimeSpan.FromSeconds(parsed.GetValue(timeout)), Console.Out)
            .RunAsync());
        return servers.AddTo(command);
    }

    private static Command CreateRestore()
    {
        var (servers, force, ignoreClock) = (new ServersOption(), Force(), IgnoreClock());
        var file = FileArgument($"The backup: - for standard input, or {BackupArgument.SourceHelp}.");
        var until = BackupCommandLine.Until("Replay the log that `backup --follow` has archived");
        var users = Flag("--users", "Replace the users with those of the backup. This can revive revoked passwords.");
        var command = new Command("restore", "Replaces the data of a running cluster with that of a backup, all or nothing.")
        {
            file, until, force, users, ignoreClock,
        };
        command.SetAction(parsed =>
        {
            var restore = new Restorer(servers.Read(parsed), parsed.GetValue(force), parsed.GetValue(users), Console.Out)
            {
                IgnoresClock = parsed.GetValue(ignoreClock),
            };
            restore.Run(BackupArgument.FindSource(parsed.GetValue(file)!, Console.Out, parsed.GetValue(until)));
        });
        return servers.AddTo(command);
    }

    private static Command CreateImport()
    {
        var (servers, force, sourceOptions) = (new ServersOption(), Force(), new SourceOptions());
        var source = new Argument<string>("SOURCE")
        {
            Description = "A dump.rdb, an appendonly.aof, an appendonlydir, or redis[s]://[user:password@]host[:port].",
        };
        var follow = Flag(
            "--follow", "Replicate every change of the running source until Ctrl-C, so that nothing is missing when clients move.");
        var command = new Command("import", "Imports the data of Redis or Valkey, from its files or while it runs. All or nothing.")
        {
            source, force, follow,
        };
        sourceOptions.AddTo(command);
        command.SetAction((parsed, cancellation) => Task.Run(() =>
        {
            var (import, from) = (new Importer(servers.Read(parsed), parsed.GetValue(force), Console.Out), parsed.GetValue(source)!);
            if (!SourceOptions.IsUrl(from))
                import.ImportFiles(from);
            else if (parsed.GetValue(follow))
                import.Follow(sourceOptions.Read(parsed, from), cancellation);
            else if (!import.ImportLive(sourceOptions.Read(parsed, from)))
                return ExitCode.RuntimeFailure;
            return ExitCode.Success;
        }));
        return servers.AddTo(command);
    }

    private static Command CreateBench()
    {
        var servers = new ServersOption();
        var clients = Number("--clients", 64, "The number of connections; in cluster mode, to each shard.");
        var depth = Number("--pipeline", 1, "Requests in flight for each client.");
        var bytes = Number("--size", 100, "The value size in bytes.", minimum: Dataset.ValueBytesMin);
        var keys = Number("--keys", 10_000, "The number of keys, which are accessed at random.");
        var seconds = Number("--seconds", 3, "The duration for each command.");
        var workloads = new Argument<string[]>("COMMAND")
        {
            Description = $"Any of {string.Join(", ", BenchCommand.Names)}, or a template such as 'SETEX name:# 60 value'.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        workloads.Validators.Add(static parsed =>
        {
            foreach (var workload in parsed.Tokens.Select(static token => token.Value))
            {
                if (!workload.Contains(' ', StringComparison.Ordinal) && !BenchCommand.Names.Contains(workload.ToUpperInvariant()))
                    parsed.AddError($"Unknown workload '{workload}'. Use one of {string.Join(", ", BenchCommand.Names)}");
            }
        });
        var command = new Command("bench", "Measures the throughput and latency of running servers.")
        {
            workloads, clients, depth, bytes, keys, seconds,
        };
        command.SetAction((parsed, _) =>
        {
            var options = new LoadOptions
            {
                Servers = BenchCommand.ResolveEndpoints(servers.Read(parsed)),
                Connections = parsed.GetValue(clients),
                Depth = parsed.GetValue(depth),
                WarmUp = TimeSpan.FromSeconds(0.5),
                Duration = TimeSpan.FromSeconds(parsed.GetValue(seconds)),
            };
            var data = new Dataset(parsed.GetValue(keys), parsed.GetValue(bytes));
            return new BenchCommand(servers.Read(parsed), options, data, Console.Out).RunAsync(parsed.GetValue(workloads)!);
        });
        return servers.AddTo(command);
    }
}
