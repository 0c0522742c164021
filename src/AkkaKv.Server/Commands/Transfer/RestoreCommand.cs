using System.Collections.Immutable;
using System.Globalization;
using AkkaKv.Cli;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State;

namespace AkkaKv.Server.Commands.Transfer;

/// <summary>
/// Replaces the data of a running cluster with that of a backup, all or nothing. The backup may come from another cluster or an older
/// release. It is streamed, so the program holds one key in memory at a time.
/// </summary>
/// <param name="replacesData">False to fail if the store holds keys.</param>
/// <param name="restoresUsers">True to replace the users too. That is not the default, because it can revive revoked passwords.</param>
internal sealed class RestoreCommand(ImmutableArray<ServerAddress> servers, bool replacesData, bool restoresUsers, TextWriter output)
{
    public const string MemoryAdvice =
        "Raise max-memory, or restore into an empty cluster; to empty this one, take a backup and run FLUSHALL.";

    /// <exception cref="ServerLostException">No server is reachable.</exception>
    /// <exception cref="IOException">The file cannot be read or is damaged, or the servers refuse the data.</exception>
    public int Run(string file)
    {
        using var content = BackupFile.Open(file);
        var length = content.CanSeek ? content.Length : 0;
        if (content.CanSeek)
        {
            // A pipe can be read only once. Staging protects the store from its damage just as well, only later.
            CheckBeforeStaging(file, content);
            content.Position = 0;
        }

        using var staging = StagingClient.Begin(servers, replacesData);
        staging.SetScriptLimit(isLong: true); // Every library that was once loaded must load again.
        var hasLongLimit = false;
        var reader = new SnapshotReader(loadsItems: false, (database, item) =>
        {
            hasLongLimit |= database == Databases.ScriptDatabase && item.Key.SequenceEqual(ScriptStore.LongLimit);
            staging.Add(database, item);
        });
        var backup = BackupFile.Read(file, content, reader, new ProgressReporter(output, "Restoring", ProgressReporter.Bytes, length));
        staging.SetScriptLimit(hasLongLimit);

        var keys = restoresUsers && backup.Users is { } users ? staging.Commit(users) : staging.Commit();
        output.WriteLine($"Restored {keys} keys as of entry {backup.AppliedIndex.Value}.");
        if (backup.Users is not null)
            output.WriteLine(restoresUsers ? "The users were restored too." : "The backup's users were left out; --users restores them.");
        else if (restoresUsers)
            output.WriteLine("The users were not changed: the backup holds none, because its cluster used those of its configuration.");
        return ExitCode.Success;
    }

    /// <summary>Verifies the checksums of the backup, and that its data fits beside the data that it replaces.</summary>
    private void CheckBeforeStaging(string file, FileStream content)
    {
        var needed = 0L;
        var reader = new SnapshotReader(loadsItems: false, (_, item) => needed += item.MemoryBytes);
        BackupFile.Read(file, content, reader, new ProgressReporter(output, "Verifying", ProgressReporter.Bytes, content.Length));

        // A user without permission for INFO learns of the limit when the servers refuse a chunk.
        using var connection = Terminal.Connect(servers);
        var info = connection.Execute("INFO", "memory").Text.Split("\r\n");
        var (used, max) = (Field("used_memory:"), Field("maxmemory:"));
        if (max == 0 || used + needed <= max)
            return;
        throw new IOException(needed > max
            ? $"The backup needs {TextTable.FormatBytes(needed)}, but max-memory is {TextTable.FormatBytes(max)}. "
                + "The store was not changed. Raise max-memory."
            : $"The backup needs {TextTable.FormatBytes(needed)} beside the {TextTable.FormatBytes(used)} in use, but max-memory is "
                + $"{TextTable.FormatBytes(max)}. The store was not changed. {MemoryAdvice}");

        long Field(string name) => info.FirstOrDefault(line => line.StartsWith(name, StringComparison.Ordinal)) is { } line
            ? long.Parse(line.AsSpan(name.Length), CultureInfo.InvariantCulture)
            : 0;
    }
}
