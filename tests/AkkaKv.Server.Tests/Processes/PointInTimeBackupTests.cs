using System.Globalization;
using AkkaKv.Core.State;
using AkkaKv.Storage;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Point-in-time recovery after an accidental FLUSHALL.</summary>
public sealed class PointInTimeBackupTests : ProcessTestBase
{
    [Fact]
    public async Task Data_before_a_mistake_is_recovered_by_time_log_index_or_id()
    {
        var server = await StartServerAsync();
        await server.ExpectAsync("SET first 1", "+OK");
        using var client = server.ConnectConsole();
        LiveBackup.Run([server.ToAddress()], BackupAt("early"), Output);
        client.Execute("RPUSH", "list", "a", "b");
        var written = server.ReadTime();
        while (server.ReadTime() <= written + 1)
        {
            // Waits until the next write gets a later timestamp.
        }

        // One entry with three changes, of which the second is the mistake.
        foreach (var command in (string[])["MULTI", "SET doomed 1", "FLUSHALL", "SET after 1", "DEL missing", "EXEC"])
            client.Execute(command.Split(' '));
        client.Execute("SET", "later", "1");
        var mistake = client.Execute("XRANGE", "akkakv:changes", "-", "+").Items
            .Single(change => change.Items[1].Items.Any(field => field.Text == "flushall"));
        var entry = mistake.Items[0].Text.Split('-')[0];
        var ids = client.Execute("XRANGE", "akkakv:changes", entry, entry).Items.Select(static change => change.Items[0].Text).ToList();
        await AssertPipesAsync(server);

        // After a restore, ids have a tag.
        foreach (var command in (string[])["MULTI", "SET third 1", "DEL third", "EXEC"])
            client.Execute(command.Split(' '));
        var tagged = client.Execute("XRANGE", "akkakv:changes", "-", "+").Items.TakeLast(2).Select(last => last.Items[0].Text).ToList();
        var fields = mistake.Items[1].Items.Select(field => field.Text).ToList();
        var time = fields[fields.IndexOf("time") + 1];
        await server.StopCleanlyAsync();

        var before = $"{long.Parse(entry, CultureInfo.InvariantCulture) - 1}";
        Assert.Equal(2, CountKeysInBackup("by-entry", before));
        Assert.Equal(2, CountKeysInBackup("from-backup", before, "early"));
        var flushedAt = DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(time, CultureInfo.InvariantCulture));
        Assert.Equal(2, CountKeysInBackup("by-time", (flushedAt - TimeSpan.FromMilliseconds(1)).ToString("O")));
        Assert.Equal([2, 2, 1], ids.Select(id => CountKeysInBackup(id, id)));
        Assert.Contains($"The change {ids[0]} is excluded too: its entry has later changes, up to {ids[2]}", $"{Output}");
        Assert.Equal(2, CountKeysInBackup("tagged", tagged[0]));
        Assert.Contains($"The change {tagged[0]} is excluded too: its entry has later changes, up to {tagged[1]}", $"{Output}");
        var foreign = $"{entry}-{(tagged[0].Contains("-100000", StringComparison.Ordinal) ? 100_001 : 100_000)}0000000000";
        Assert.Contains("another cluster", Assert.Throws<IOException>(() => CountKeysInBackup("foreign", foreign)).Message);
        var inside = Assert.Throws<IOException>(() => CountKeysInBackup("inside", ids[0], ids[2]));
        Assert.Contains("--until is before ", inside.Message, StringComparison.Ordinal);
        Assert.Equal(2, CountKeysInBackup("all", null));
        Assert.Contains("This is the server's last entry.", Output.ToString(), StringComparison.Ordinal);

        var tooEarly = Assert.Throws<IOException>(() => CountKeysInBackup("too-early", "1", "early"));
        Assert.Contains("--until is before ", tooEarly.Message, StringComparison.Ordinal);
        Assert.Throws<IOException>(() => CountKeysInBackup("before-all", "1999-12-31"));
        Assert.Throws<IOException>(() => CountKeysInBackup("a-month", "1999-01"));
        Assert.Throws<IOException>(() => CountKeysInBackup("nonsense", "yesterday"));
        Assert.Throws<StorageRefusedException>(
            () => PointInTimeBackup.Run(Folder.At("none"), null, null, BackupAt("none.backup"), Output));
        Assert.False(Directory.Exists(Folder.At("none")));

        long CountKeysInBackup(string name, string? until, string? from = null)
        {
            PointInTimeBackup.Run(server.DataDirectory, from is null ? null : BackupAt(from), until, BackupAt(name), Output);
            return BackupFile.Read(BackupAt(name), static _ => new SnapshotReader()).Parts[0].CountOf(0).Keys;
        }
    }

    /// <summary>Pipes a backup into a restore, which leaves the data as it is, and into a reader that has gone.</summary>
    private async Task AssertPipesAsync(ServerUnderTest server)
    {
        const string Script = """
            program=("$@")
            kv() { "${program[@]}" "$@" --servers "$0"; }
            exec 2>/dev/null
            trap '' PIPE
            kv backup - | kv restore - --force
            { while echo; do :; done; kv backup - || echo "exit code $?" >&2; } 2>&1 > >(true)
            """;
        using var shell = new ChildProcess(["bash", "-c", Script, server.Address, .. server.Build.Command], directory: Folder.Root);

        await shell.ExitCodeAsync();

        Assert.Matches(
            @"(?s)^(Restoring: [^\n]*\n)*Restored 2 keys.*The backup on standard output is incomplete.*exit code 1", shell.Output);
        Assert.False(File.Exists(Folder.At("-")));
    }
}
