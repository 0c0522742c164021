using System.Collections.Immutable;
using AkkaKv.Cli;
using AkkaKv.Core.State;

namespace AkkaKv.Server.Commands.Transfer;

/// <summary>
/// Writes all data as of one moment as commands, which <c>redis-cli --pipe</c> takes to any server that speaks the protocol.
/// </summary>
internal static class ExportCommand
{
    /// <param name="servers">Where the data comes from, if it is from no backup.</param>
    /// <param name="backup">What `backup` wrote; null for the servers.</param>
    /// <param name="file">What to write; "-" for standard output. One that exists is left alone.</param>
    /// <param name="output">Gets what there is to say.</param>
    /// <exception cref="ServerLostException">No server answers, or it went away.</exception>
    /// <exception cref="IOException">A file cannot be read or written.</exception>
    public static int Run(ImmutableArray<ServerAddress> servers, string? backup, string file, TextWriter output)
    {
        var reader = new SnapshotReader();
        using var connection = Terminal.Connect(servers);
        if (backup is null)
            BackupCommand.Download(connection, reader.Append);
        var state = backup is null ? reader.Complete() : BackupFile.Read(backup, reader);
        using var stream = file == "-" ? Console.OpenStandardOutput() : new FileStream(file, FileMode.CreateNew, FileAccess.Write);
        try
        {
            var keys = Write(state, stream);
            output.WriteLine($"{keys} keys were written as they were at entry {state.AppliedIndex.Value}. `redis-cli --pipe` reads them.");
            return ExitCode.Stopped;
        }
        catch (IOException) when (file != "-")
        {
            File.Delete(file); // Nobody should take it for everything.
            throw;
        }
    }

    private static long Write(KeyValueState state, Stream stream)
    {
        var writer = new CommandWriter(stream);
        var exporter = new ItemExporter(writer);
        using var capture = state.BeginCapture();
        while (capture.TryNext(out var items) && capture.Database <= Databases.OfScripts)
        {
            foreach (var item in items.Span)
                exporter.Write(capture.Database, item, state.Stamp);
        }

        writer.Flush();
        return exporter.Keys;
    }
}
