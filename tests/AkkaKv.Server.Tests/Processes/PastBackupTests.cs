using System.Globalization;
using AkkaKv.Cli;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Commands.Transfer;
using AkkaKv.Storage;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Somebody has deleted everything by mistake, and wants it back as it was before.</summary>
[Collection(nameof(RealProcesses))]
public sealed class PastBackupTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly StringWriter _output = new();

    public void Dispose()
    {
        _folder.Dispose();
        _output.Dispose();
    }

    [Fact]
    public async Task A_moment_before_the_mistake_comes_back_by_its_time_or_by_its_place_in_the_log()
    {
        var (config, ports) = _folder.Configure(1);
        string entry, time;
        await using (var server = new ServerProgram("--config", config, "--server", "1", "--data", _folder.At("1")))
        {
            await server.EventuallyAsync(async () => await RedisClient.AskAsync(ports[1], "SET first 1") == "+OK", "it writes");
            using var client = Terminal.Connect([new ServerAddress("127.0.0.1", ports[1])]);
            Assert.Equal(ExitCode.Stopped, BackupCommand.Run([new ServerAddress("127.0.0.1", ports[1])], _folder.At("early"), _output));
            client.Ask("RPUSH", "list", "a", "b");
            var written = Milliseconds(client.Ask("TIME"));
            while (Milliseconds(client.Ask("TIME")) <= written + 1)
            {
                // So that a time tells the two apart.
            }

            client.Ask("FLUSHALL");
            client.Ask("SET", "later", "1");
            var mistake = client.Ask("XRANGE", "akkakv:changes", "-", "+").Items
                .Single(change => change.Items[1].Items.Any(word => word.Text == "flushall"));
            entry = mistake.Items[0].Text.Split('-')[0];
            var words = mistake.Items[1].Items.Select(word => word.Text).ToList();
            time = words[words.IndexOf("time") + 1];
            server.Terminate();
            Assert.Equal(ExitCode.Stopped, await server.ExitCodeAsync());
        }

        var before = $"{long.Parse(entry, CultureInfo.InvariantCulture) - 1}";
        Assert.Equal(2, KeysOf("by-entry", before));
        Assert.Equal(2, KeysOf("from-backup", before, _folder.At("early")));
        var moment = DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(time, CultureInfo.InvariantCulture));
        Assert.Equal(2, KeysOf("by-time", (moment - TimeSpan.FromMilliseconds(1)).ToString("O")));
        Assert.Equal(1, KeysOf("all", null));
        Assert.Contains("That is the last entry of this server.", _output.ToString(), StringComparison.Ordinal);

        var tooEarly = Assert.Throws<IOException>(() => KeysOf("too-early", "1", _folder.At("early")));
        Assert.Contains("That is before ", tooEarly.Message, StringComparison.Ordinal);
        Assert.Throws<IOException>(() => KeysOf("before-all", "1999-12-31"));
        Assert.Throws<IOException>(() => KeysOf("nonsense", "yesterday"));
        Assert.Throws<StoreRefusedException>(() => PastBackup.Run(_folder.At("none"), null, null, _folder.At("none.backup"), _output));
        Assert.False(Directory.Exists(_folder.At("none")));
    }

    private static long Milliseconds(RespValue time) =>
        (long.Parse(time.Items[0].Text, CultureInfo.InvariantCulture) * 1000)
        + (long.Parse(time.Items[1].Text, CultureInfo.InvariantCulture) / 1000);

    private long KeysOf(string name, string? until, string? from = null)
    {
        Assert.Equal(ExitCode.Stopped, PastBackup.Run(_folder.At("1"), from, until, _folder.At(name), _output));
        return BackupFile.Read(_folder.At(name), new SnapshotReader()).CountOf(0).Keys;
    }
}
