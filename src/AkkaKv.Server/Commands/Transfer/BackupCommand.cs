using System.Collections.Immutable;
using AkkaKv.Cli;

namespace AkkaKv.Server.Commands.Transfer;

/// <summary>Downloads a point-in-time snapshot from a running server into a file.</summary>
internal static class BackupCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <exception cref="ServerLostException">No server is reachable, or the connection was lost.</exception>
    /// <exception cref="IOException">The server refuses the backup, or the file cannot be written.</exception>
    public static int Run(ImmutableArray<ServerAddress> servers, string file, TextWriter output)
    {
        using var connection = Terminal.Connect(servers);
        var progress = new ProgressReporter(output, "Backing up", ProgressReporter.Bytes);
        var state = BackupFile.Write(file, sink => Download(connection, sink, progress));
        var size = TextTable.FormatBytes(new FileInfo(file).Length);
        output.WriteLine($"{file}: all data of {connection.Server} as of entry {state.AppliedIndex}, {size}, read back and verified.");
        return ExitCode.Success;
    }

    /// <summary>Passes the bytes of a new backup to a sink.</summary>
    public static void Download(FailoverConnection connection, BackupFile.ChunkSink sink, ProgressReporter? progress = null)
    {
        var number = connection.Execute("BACKUP", "BEGIN").ThrowIfError().Text;
        while (connection.Execute("BACKUP", "NEXT", number).ThrowIfError() is { IsNull: false } chunk)
        {
            if (chunk.Bytes.IsEmpty)
                Thread.Sleep(PollInterval); // The server has not begun its snapshot yet.
            sink(chunk.Bytes.Span);
            progress?.Add(chunk.Bytes.Length);
        }
    }
}
