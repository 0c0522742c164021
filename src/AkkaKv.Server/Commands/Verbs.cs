using System.Collections.Immutable;
using System.CommandLine;
using AkkaKv.Cli;
using AkkaKv.Hosting;
using AkkaKv.Server.Commands.Import;
using AkkaKv.Server.Commands.Transfer;
using AkkaKv.Storage;
using AkkaKv.Verification.Load;

namespace AkkaKv.Server.Commands;

/// <summary>What the program can do, as its command line says it.</summary>
internal static class Verbs
{
    /// <summary>
    /// What comes first when it is not for the console. In capitals some of these words are commands for servers. Whoever begins with the
    /// options of a server wants to serve; so it was said before there were verbs.
    /// </summary>
    public static readonly ImmutableArray<string> Names =
    [
        "cluster", "serve", "status", "restart", "backup", "restore", "import", "export", "doctor", "verify", "bench",
        "help", "--help", "--version",
        "--config", "--server", "--data", "--discard-damaged",
    ];

    /// <summary>Carries out what the arguments say.</summary>
    /// <returns>The exit code, see <see cref="ExitCode"/>.</returns>
    public static async Task<int> RunAsync(string[] args)
    {
        string[] words = args[0] switch
        {
            "--config" or "--server" or "--data" or "--discard-damaged" => ["serve", .. args],
            "help" => [.. args[1..], "--help"],
            _ => args,
        };
        // A password may start with '@', which would otherwise name a response file and be printed in the error.
        var parsed = Root().Parse(words, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (parsed.Errors.Count > 0)
        {
            foreach (var error in parsed.Errors)
                Console.Error.WriteLine(error.Message);
            Console.Error.WriteLine(parsed.CommandResult.Command is RootCommand ? "See: akkakv --help" : $"See: akkakv {words[0]} --help");
            return ExitCode.BadConfiguration;
        }

        try
        {
            // Servers answer signals themselves, and exceptions are told here.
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
        catch (StoreRefusedException refused)
        {
            Console.Error.WriteLine(refused.Message);
            return ExitCode.BadConfiguration;
        }
        catch (DamagedDataException damaged)
        {
            Console.Error.WriteLine(damaged.Message);
            return ExitCode.DamagedData;
        }
        catch (Exception e) when (e is ServerLostException or IOException or UnauthorizedAccessException or StorageFailureException)
        {
            Console.Error.WriteLine(e.Message);
            return ExitCode.RuntimeFailure;
        }
    }

    private static RootCommand Root() => new(
        "AkkaKv: a replicated, strongly consistent key-value store that speaks Redis's protocol.\n\n"
        + "Without a verb it is the console: akkakv [OPTION ...] [COMMAND [ARG ...]], for example akkakv GET color. More: akkakv -h.\n"
        + "Exit codes: 0 as asked, 1 failed while running, 2 bad arguments or configuration, 3 damaged data.")
    {
        Cluster(), Serve(), Status(), Restart(), Backup(), Restore(), Import(), Export(), Doctor(), Verify(), Bench(),
    };

    private static Command Cluster()
    {
        var config = Config("The servers; without it, three on this machine.");
        var data = Data("Where each server has a folder of its own.");
        var command = new Command("cluster", "Starts all servers of a configuration on this machine, each a process of its own.")
        {
            config, data,
        };
        command.SetAction((parsed, _) => ClusterCommand.RunAsync(parsed.GetValue(config), parsed.GetValue(data), Console.Out));
        return command;
    }

    private static Command Serve()
    {
        var config = Config("The servers; the same file on each of them.");
        config.Required = true;
        var server = new Option<int>("--server")
        {
            Description = "Which of them this is.",
            HelpName = "ID",
            Required = true,
        };
        var data = Data("This server's own folder; without it, that of its id where the configuration says.");
        var discard = new Option<bool>("--discard-damaged")
        {
            Description = "Set damaged data aside, and be filled again by the other servers.",
        };
        var command = new Command("serve", "Runs one server in the foreground.") { config, server, data, discard };
        command.SetAction((parsed, _) => ServeCommand.RunAsync(
            parsed.GetValue(config)!, parsed.GetValue(server), parsed.GetValue(data), parsed.GetValue(discard)));
        return command;
    }

    private static Command Status()
    {
        var servers = new ServersOption();
        var command = new Command("status", "Shows all servers in a table. Ends with 0 if all serve, 1 if some do not, 2 if none answers.");
        command.SetAction((parsed, _) => StatusCommand.RunAsync(servers.Read(parsed), Console.Out));
        return servers.AddTo(command);
    }

    private static Command Restart()
    {
        var servers = new ServersOption();
        var patience = Number("--patience", 120, "Seconds that a server may take to serve again.");
        var words = new Argument<string[]>("COMMAND")
        {
            Description = "What restarts one server, behind `--`. {host}, {port} and {id} stand for that server.",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new Command(
            "restart",
            "Restarts all servers one after the other, while clients go on: akkakv restart -- ssh {host} systemctl restart akkakv")
        {
            patience, words,
        };
        command.SetAction((parsed, _) => new RestartCommand(
            servers.Read(parsed), parsed.GetValue(words)!, TimeSpan.FromSeconds(parsed.GetValue(patience)), Console.Out).RunAsync());
        return servers.AddTo(command);
    }

    private static Command Backup()
    {
        var servers = new ServersOption();
        var file = File("The file to write. One that exists is left alone.");
        var data = Data("A server that is stopped keeps its data here: the backup is of what was, see --until.");
        var until = new Option<string?>("--until")
        {
            Description = "With --data: the last moment that counts, a time like 2030-01-31T14:30:00Z or 14:30, or the index of an entry.",
            HelpName = "MOMENT",
        };
        var from = new Option<string?>("--from")
        {
            Description = "With --data: an earlier backup to begin with, where the moment is before the server's snapshot.",
            HelpName = "BACKUP",
        };
        var command = new Command("backup", "Writes all data as of one moment into a file, while the servers go on.")
        {
            file, data, until, from,
        };
        command.Validators.Add(parsed =>
        {
            if (parsed.GetResult(data) is null && (parsed.GetResult(until) ?? parsed.GetResult(from)) is { } lost)
                parsed.AddError($"{lost.Option.Name} needs --data: running servers give what they have now");
        });
        command.SetAction((parsed, _) => Task.Run(() => parsed.GetValue(data) is { } directory
            ? PastBackup.Run(directory, parsed.GetValue(from), parsed.GetValue(until), parsed.GetValue(file)!, Console.Out)
            : BackupCommand.Run(servers.Read(parsed), parsed.GetValue(file)!, Console.Out)));
        return servers.AddTo(command);
    }

    private static Command Restore()
    {
        var (servers, force) = (new ServersOption(), Force());
        var file = File("What `backup` wrote.");
        var users = new Option<bool>("--users")
        {
            Description = "Replace the users with those of the backup. This can revive revoked passwords.",
        };
        var command = new Command("restore", "Replaces the data of a running cluster with that of a backup, all or nothing.")
        {
            file, force, users,
        };
        command.SetAction((parsed, _) => Task.Run(() => new RestoreCommand(
            servers.Read(parsed), parsed.GetValue(force), parsed.GetValue(users), Console.Out).Run(parsed.GetValue(file)!)));
        return servers.AddTo(command);
    }

    private static Command Import()
    {
        var (servers, force, sourceOptions) = (new ServersOption(), Force(), new SourceOptions());
        var source = new Argument<string>("SOURCE")
        {
            Description = "A dump.rdb, an appendonly.aof, an appendonlydir, or redis[s]://[user:password@]host[:port].",
        };
        var follow = new Option<bool>("--follow")
        {
            Description = "Replicate every change of the running source until Ctrl-C, so that nothing is missing when clients move.",
        };
        var command = new Command("import", "Imports the data of Redis or Valkey, from its files or while it runs. All or nothing.")
        {
            source, force, follow,
        };
        sourceOptions.AddTo(command);
        command.SetAction((parsed, cancellation) => Task.Run(() =>
        {
            var (import, from) = (new ImportCommand(servers.Read(parsed), parsed.GetValue(force), Console.Out), parsed.GetValue(source)!);
            return !SourceAddress.IsUrl(from) ? import.ImportFiles(from)
                : parsed.GetValue(follow) ? import.Follow(sourceOptions.Read(parsed, from), cancellation)
                : import.ImportLive(sourceOptions.Read(parsed, from));
        }));
        return servers.AddTo(command);
    }

    private static Command Export()
    {
        var servers = new ServersOption();
        var file = File("The file to write, or - for standard output. One that exists is left alone.");
        var backup = new Option<string?>("--from")
        {
            Description = "What `backup` wrote, in the place of the servers.",
            HelpName = "BACKUP",
        };
        var command = new Command("export", "Writes all data as commands, for `redis-cli --pipe` and any server that speaks the protocol.")
        {
            file, backup,
        };
        command.SetAction((parsed, _) => Task.Run(() => new ExportCommand(
            servers.Read(parsed), parsed.GetValue(backup), Console.Error).Run(parsed.GetValue(file)!)));
        return servers.AddTo(command);
    }

    private static Command Doctor()
    {
        var (servers, config) = (new ServersOption(), Config("What the servers are started with; then it says where they are."));
        var data = Data("Where the server of this machine keeps its data; without it, the working directory is looked at.");
        var command = new Command("doctor", "Looks at servers, this machine and a configuration: what is wrong, and what to do about it.")
        {
            config, data,
        };
        command.SetAction((parsed, _) => DoctorCommand.RunAsync(
            servers.Read(parsed), parsed.GetValue(config), parsed.GetValue(data), Console.Out));
        return servers.AddTo(command);
    }

    private static Command Verify()
    {
        var servers = new ServersOption();
        var (seconds, clients) = (Number("--seconds", 10, "How long."), Number("--clients", 8, "How many fight over a few keys."));
        var command = new Command("verify", "Finds out whether running servers are linearizable. Do to them what you like meanwhile.")
        {
            seconds, clients,
        };
        command.SetAction((parsed, _) => VerifyCommand.RunAsync(
            servers.Read(parsed), TimeSpan.FromSeconds(parsed.GetValue(seconds)), parsed.GetValue(clients), Console.Out));
        return servers.AddTo(command);
    }

    private static Command Bench()
    {
        var servers = new ServersOption();
        var clients = Number("--clients", 64, "Connections.");
        var depth = Number("--pipeline", 1, "Requests under way on each of them.");
        var bytes = Number("--size", 100, "Bytes of a value.", least: Dataset.ValueBytesMin);
        var keys = Number("--keys", 10_000, "How many are written and read, by chance.");
        var seconds = Number("--seconds", 3, "For each command.");
        var wanted = new Argument<string[]>("COMMAND")
        {
            Description = $"Some of {string.Join(", ", BenchCommand.Names)}, or one of your own like 'SETEX name:# 60 value'.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        wanted.Validators.Add(static parsed =>
        {
            foreach (var word in parsed.Tokens.Select(static token => token.Value))
            {
                if (!word.Contains(' ', StringComparison.Ordinal) && !BenchCommand.Names.Contains(word.ToUpperInvariant()))
                    parsed.AddError($"'{word}' is none of {string.Join(", ", BenchCommand.Names)}");
            }
        });
        var command = new Command("bench", "Measures how fast running servers carry out usual commands.")
        {
            wanted, clients, depth, bytes, keys, seconds,
        };
        command.SetAction((parsed, _) =>
        {
            var options = new LoadOptions
            {
                Servers = BenchCommand.PlacesOf(servers.Read(parsed)),
                Connections = parsed.GetValue(clients),
                Depth = parsed.GetValue(depth),
                WarmUp = TimeSpan.FromSeconds(0.5),
                Duration = TimeSpan.FromSeconds(parsed.GetValue(seconds)),
            };
            var data = new Dataset(parsed.GetValue(keys), parsed.GetValue(bytes));
            return new BenchCommand(servers.Read(parsed), options, data, Console.Out).RunAsync(parsed.GetValue(wanted)!);
        });
        return servers.AddTo(command);
    }

    private static Option<int> Number(string name, int usual, string description, int least = 1)
    {
        var option = new Option<int>(name) { Description = description, DefaultValueFactory = _ => usual };
        option.Validators.Add(parsed =>
        {
            if (parsed.Tokens.Count > 0 && parsed.GetValueOrDefault<int>() < least)
                parsed.AddError($"{name} must be {least} or more");
        });
        return option;
    }

    private static Option<string?> Config(string description) => new("--config") { Description = description, HelpName = "FILE" };

    private static Option<string?> Data(string description) => new("--data") { Description = description, HelpName = "DIR" };

    private static Option<bool> Force() => new("--force")
    {
        Description = "Replace the data that the store holds. Otherwise the store must be empty.",
    };

    private static Argument<string> File(string description) => new("FILE") { Description = description };
}
