using System.CommandLine;
using AkkaKv.RespClient;
using AkkaKv.Transfer;
using static AkkaKv.Server.Commands.CommonOptions;

namespace AkkaKv.Server.Commands;

/// <summary>Defines the subcommand <c>export</c> and its options.</summary>
internal static class ExportCommandLine
{
    public static Command Create()
    {
        var (servers, targetOptions) = (new ServersOption(), new SourceOptions("target"));
        var file = FileArgument(
            "The file to write, or - for standard output. An existing file is never overwritten. With --follow: "
            + "redis[s]://[user:password@]host[:port].");
        var backup = Text("--from", "BACKUP", $"Export a backup instead of running servers: {BackupArgument.SourceHelp}.");
        var partial = BackupCommandLine.AllowPartial();
        var rdb = Flag("--rdb", "Write an RDB file that Redis loads at its start, instead of commands.");
        var follow = Flag(
            "--follow", "Keep a running Redis or Valkey up to date until Ctrl-C, so that nothing is missing when clients move.");
        var force = Flag("--force", "With --follow: delete the keys and functions that the target has.");
        var command = new Command("export", "Writes all data as commands for `redis-cli --pipe`, as an RDB file, or to a running server.")
        {
            file, backup, partial, rdb, follow, force,
        };
        targetOptions.AddTo(command);
        command.Validators.Add(parsed =>
        {
            var isUrl = parsed.GetResult(file)?.Tokens is [var token] && SourceOptions.IsUrl(token.Value);
            if (isUrl != IsGiven(follow))
                parsed.AddError(isUrl ? "A URL requires --follow" : "--follow requires a URL such as redis://old:6379");
            else if (isUrl && new Option[] { backup, partial, rdb }.FirstOrDefault(IsGiven) is { } conflict)
                parsed.AddError($"--follow cannot be combined with {conflict.Name}");
            else if (!isUrl && IsGiven(force))
                parsed.AddError("--force requires --follow");

            bool IsGiven(Option option) => parsed.GetResult(option) is { Implicit: false };
        });
        command.SetAction(parsed =>
        {
            if (parsed.GetValue(follow))
            {
                var (server, user, password, _) = targetOptions.Read(parsed, parsed.GetValue(file)!);
                var target = server with { Credentials = Credentials.From(user, password) };
                using var stop = new StopSignal(CancellationToken.None);
                new LiveExport(servers.Read(parsed), target, parsed.GetValue(force), Console.Out).Run(stop.Token);
                return;
            }

            var source = parsed.GetValue(backup) is { } text ? BackupArgument.FindSource(text, Console.Error) : null;
            new Exporter(servers.Read(parsed), source, Console.Error)
            {
                AllowsPartial = parsed.GetValue(partial),
                WritesRdb = parsed.GetValue(rdb),
            }.Run(parsed.GetValue(file)!);
        });
        return servers.AddTo(command);
    }
}
