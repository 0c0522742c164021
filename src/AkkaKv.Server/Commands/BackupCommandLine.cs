using System.CommandLine;
using AkkaKv.Transfer;
using static AkkaKv.Server.Commands.CommonOptions;

namespace AkkaKv.Server.Commands;

/// <summary>Defines the subcommand <c>backup</c> and its options.</summary>
internal static class BackupCommandLine
{
    public static Option<bool> AllowPartial() =>
        new("--allow-partial") { Description = "Leave out the shards that are down, and name the slots that are missing." };

    public static Option<string?> Until(string condition) => Text(
        "--until", "TIME|INDEX|ID",
        $"{condition}: include nothing later than this time (2030-01-31T14:30:00Z, 14:30), log index (48212) or id of the change stream "
        + "(48212-0). With end, include the whole log.");

    public static Command Create()
    {
        var (servers, archive) = (new ServersOption(), new ArchiveCommandLine());
        var file = FileArgument(
            "The file or s3://BUCKET/KEY to write, or - for standard output. With a trailing slash, the backup is named by its time and "
            + "added to the series there. An existing backup is never overwritten.");
        var keep = Count(
            "--keep", int.MaxValue, "With a series: once the new backup is verified, delete all but the newest N of this store.");
        var data = Data("Read a stopped server's data directory instead of running servers, for point-in-time recovery (see --until).");
        var until = Until("With --data or --from");
        var from = Text(
            "--from", "BACKUP",
            "Read a series with its archived log instead of running servers. With --data: an earlier backup to start from, if --until is "
            + "before the server's snapshot.");
        var partial = AllowPartial();
        var command = new Command("backup", "Writes a point-in-time snapshot of all data to a file or to S3, without downtime.")
        {
            file, keep, data, until, from, partial,
        };
        archive.AddTo(command, file, excluded: [keep, data, until, from, partial]);
        command.Validators.Add(parsed =>
        {
            var isOffline = (parsed.GetResult(data) ?? parsed.GetResult(from)) is not null;
            if (!isOffline && parsed.GetResult(until) is not null)
                parsed.AddError("--until requires --data or --from: running servers can back up only their current data");
            var isSeries = parsed.GetResult(file)?.Tokens is [var token] && Path.EndsInDirectorySeparator(token.Value);
            if (!isSeries && parsed.GetResult(keep) is not null)
                parsed.AddError("--keep requires a series: end the directory or s3://BUCKET/PREFIX with a slash");
            if (isSeries && (isOffline || parsed.GetResult(partial) is { Implicit: false }))
            {
                parsed.AddError(
                    "A series holds only whole backups of the current data: with --data, --from or --allow-partial, name the file");
            }
        });
        command.SetAction(parsed =>
        {
            if (archive.TryRun(parsed, parsed.GetValue(file)!, servers))
                return;
            var target = BackupArgument.Parse(parsed.GetValue(file)!);
            var messages = target.IsStandardStream ? Console.Error : Console.Out;
            if (parsed.GetValue(data) is { } directory)
            {
                var earlier = parsed.GetValue(from) is { } source ? BackupArgument.FindNewest(source, messages) : null;
                PointInTimeBackup.Run(directory, earlier, parsed.GetValue(until), target, messages);
            }
            else if (parsed.GetValue(from) is { } source)
            {
                Copy(BackupArgument.FindSource(source, messages, parsed.GetValue(until)), target, messages);
            }
            else
            {
                LiveBackup.Run(servers.Read(parsed), target, messages, parsed.GetValue(partial), parsed.GetValue(keep));
            }
        });
        return servers.AddTo(command);
    }

    private static void Copy(BackupLocation source, BackupLocation target, TextWriter output)
    {
        var (content, length) = target.Write(source.CopyTo, check: null);
        output.WriteLine($"{target.TargetName}: the data {content.Origin}, {TextFormat.Bytes(length)}, read back and verified.");
    }
}
