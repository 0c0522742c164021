using System.CommandLine;
using AkkaKv.Transfer;
using static AkkaKv.Server.Commands.CommonOptions;

namespace AkkaKv.Server.Commands;

/// <summary>Defines the subcommand <c>backup</c> and its options.</summary>
internal static class BackupCommandLine
{
    public static Option<bool> AllowPartial() =>
        new("--allow-partial") { Description = "Leave out the shards that are down, and name the slots that are missing." };

    public static Command Create()
    {
        var servers = new ServersOption();
        var file = FileArgument("The file to write, or - for standard output. An existing file is never overwritten.");
        var data = Data("Read a stopped server's data directory instead of running servers, for point-in-time recovery (see --until).");
        var until = Text(
            "--until", "TIME|INDEX|ID",
            "With --data: include nothing later than this time (2030-01-31T14:30:00Z, 14:30), log index (48212) or id of the "
            + "change stream (48212-0).");
        var from = Text("--from", "BACKUP", "With --data: an earlier backup to start from, if --until is before the server's snapshot.");
        var partial = AllowPartial();
        var command = new Command("backup", "Writes a point-in-time snapshot of all data to a file, without downtime.")
        {
            file, data, until, from, partial,
        };
        command.Validators.Add(parsed =>
        {
            if (parsed.GetResult(data) is null && (parsed.GetResult(until) ?? parsed.GetResult(from)) is { } orphan)
                parsed.AddError($"{orphan.Option.Name} requires --data: running servers can back up only their current data");
        });
        command.SetAction(parsed =>
        {
            var target = parsed.GetValue(file)!;
            var messages = target == StandardStreams.FileName ? Console.Error : Console.Out;
            if (parsed.GetValue(data) is { } directory)
                PointInTimeBackup.Run(directory, parsed.GetValue(from), parsed.GetValue(until), target, messages);
            else
                LiveBackup.Run(servers.Read(parsed), target, messages, parsed.GetValue(partial));
        });
        return servers.AddTo(command);
    }
}
