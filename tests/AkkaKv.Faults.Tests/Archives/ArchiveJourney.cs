using System.Globalization;
using System.Text.RegularExpressions;
using AkkaKv.Faults.Tests.Shards;
using AkkaKv.Resp;
using static AkkaKv.Faults.Tests.Archives.LedgerClient;

namespace AkkaKv.Faults.Tests.Archives;

/// <summary>
/// Archives a store with <c>backup --follow</c> through leader kills, a restore, a new shard and slot moves, and then loses the whole site
/// under load. Random recovery points must match what the clients have recorded.
/// </summary>
/// <param name="release">A release's build, from which the servers are upgraded while the archiver runs; null for none.</param>
internal sealed partial class ArchiveJourney(string? release, Action<string> output) : IDisposable
{
    private const int RecoveryPoints = 100;
    private const long LostMillisecondsMax = 10_000;

    private readonly ProcessShard _first = new(0), _second = new(1);
    private readonly List<LedgerClient> _clients = [];
    private ChildProcess? _archiver;

    private string Series => Directory.CreateDirectory(_first.Cluster.At("series")).FullName + Path.DirectorySeparatorChar;

    [GeneratedRegex(@"recovered as of (\S+) instead")]
    private static partial Regex EarlierTime { get; }

    public async Task RunAsync()
    {
        _first.EnableClusterMode();
        _second.EnableClusterMode();
        await Task.WhenAll(_first.StartAsync(release), _second.StartAsync());

        // The log can be read as soon as one server is upgraded.
        await UpgradeAsync(_first.Servers.Take(1));
        StartArchiver();
        await _archiver!.WaitForOutputAsync("read back and verified");
        var began = Now;
        _clients.AddRange(Enumerable.Range(0, 3).Select(rank => new LedgerClient(_first.ReadSlots(), rank)));
        await UpgradeAsync(_first.Servers.Skip(1));
        await KillLeaderAsync(_first);
        var undone = await RestoreAsync();
        await WaitForProgressAsync();

        await RunAsync("shard", "add", _second.Servers[0].Address);
        var movesBegan = Now;
        await RunAsync("shard", "rebalance");
        var movesEnded = Now;
        await KillLeaderAsync(_second);
        await KillLeaderAsync(_first, killsArchiver: true);
        await RunAsync("shard", "move", "0-4095", $"{_second.Id}");
        await WaitForProgressAsync(TimeSpan.FromSeconds(15));

        var lostAt = await LoseSiteAsync();
        var random = new Random();
        for (var point = 0; point < RecoveryPoints; point++)
        {
            // The restore takes effect at an unknown instant.
            var (from, to) = point % 4 == 0 ? (movesBegan, movesEnded) : (began, lostAt - LostMillisecondsMax);
            var time = undone.RestoreBegan;
            while (time >= undone.RestoreBegan - ClockErrorMax && time <= undone.RestoreEnded + ClockErrorMax)
                time = random.NextInt64(from, to);
            await CheckAsync(time, time > undone.RestoreEnded ? undone : null);
        }

        output($"{RecoveryPoints} recovery points match the clients' record");
        await RunAsync("backup", Series, "--check");
        Assert.DoesNotContain("gap", await RunAsync("backup", Series, "--list"));
        var restored = await RestoreElsewhereAsync();
        Check(restored, lostAt - LostMillisecondsMax, long.MaxValue, undone);
        output("Every write that was acknowledged 10 s before the loss is restored");
    }

    public void Dispose()
    {
        _archiver?.Dispose();
        Wait.For(StopClientsAsync);
        _first.Dispose();
        _second.Dispose();
    }

    private static string TextOf(long time) => $"{DateTimeOffset.FromUnixTimeMilliseconds(time):O}";

    private void StartArchiver() => _archiver = ServerBuild.Current.Start(["backup", Series, "--follow", "--servers", _first.Addresses]);

    private async Task UpgradeAsync(IEnumerable<ServerUnderTest> servers)
    {
        foreach (var server in servers.Where(static server => server.Build != ServerBuild.Current))
        {
            await server.StopCleanlyAsync();
            server.Build = ServerBuild.Current;
            await _first.Cluster.StartAllAsync();
            await WaitForProgressAsync();
        }
    }

    private async Task KillLeaderAsync(ProcessShard shard, bool killsArchiver = false)
    {
        (await shard.LeaderAsync()).Kill();
        if (killsArchiver)
            EndArchiver();
        await shard.Cluster.StartAllAsync();
        await WaitForProgressAsync();
        if (killsArchiver)
            StartArchiver();
    }

    private async Task<UndoneTime> RestoreAsync()
    {
        var (file, backupBegan) = (_first.Cluster.At("earlier"), Now);
        await RunAsync("backup", file);
        var backupEnded = Now;
        await WaitForProgressAsync(TimeSpan.FromSeconds(4));
        var restoreBegan = Now;
        await RunAsync("restore", file, "--force");
        return new UndoneTime(backupBegan, backupEnded, restoreBegan, Now);
    }

    private async Task<long> LoseSiteAsync()
    {
        EndArchiver();
        var servers = _first.Servers.Concat(_second.Servers).ToList();
        servers.ForEach(static server => server.Kill());
        var lostAt = Now;
        await StopClientsAsync();
        servers.ForEach(static server => Directory.Delete(server.DataDirectory, recursive: true));
        return lostAt;
    }

    private void EndArchiver()
    {
        Assert.False(_archiver!.HasExited, _archiver.Output);
        _archiver.Kill();
        output(_archiver.Output);
        _archiver.Dispose();
        _archiver = null;
    }

    private async Task CheckAsync(long time, UndoneTime? undone)
    {
        var (backup, commands) = (_first.Cluster.At("point.backup"), _first.Cluster.At("point.resp"));
        var text = await Subcommand.RunAsync(["backup", backup, "--from", Series, "--until", TextOf(time)]);
        await Subcommand.RunAsync(["export", commands, "--from", backup]);
        var data = new Dictionary<string, string>();
        var rest = File.ReadAllBytes(commands).AsMemory();
        for (var reader = new ReplyReader(); reader.Read(rest.Span, out var command, out var length) == default; rest = rest[length..])
        {
            if (command!.Items is [{ Text: "SET" }, var key, var value])
                data.Add(key.Text, value.Text);
        }

        if (EarlierTime.Match(text) is { Success: true } earlier)
        {
            output($"{TextOf(time)}: {text}");
            var instead = DateTimeOffset.Parse(earlier.Groups[1].Value, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();
            Assert.InRange(instead, time - LostMillisecondsMax, time);
            time = instead;
        }

        Check(data, time, time, undone);
        File.Delete(backup);
        File.Delete(commands);
    }

    private async Task<Dictionary<string, string>> RestoreElsewhereAsync()
    {
        using var cluster = new ProcessCluster(1);
        await cluster.StartAllAsync();
        output(await Subcommand.RunAsync(["restore", Series, "--servers", cluster[1].Address]));
        return ReadAll(cluster[1]);
    }

    private void Check(Dictionary<string, string> data, long complete, long end, UndoneTime? undone) =>
        ShardJourney.AssertNone(_clients.SelectMany(client => client.FindViolations(data, complete, end, undone)));

    private Task WaitForProgressAsync(TimeSpan? duration = null)
    {
        var until = Now + (long)(duration ?? TimeSpan.FromSeconds(2)).TotalMilliseconds;
        return Wait.UntilAsync(() => _clients.TrueForAll(client => client.LastAcknowledged > until), "all clients write");
    }

    private Task StopClientsAsync() => Task.WhenAll(_clients.Select(static client => client.DisposeAsync().AsTask()));

    private async Task<string> RunAsync(params string[] arguments)
    {
        var text = await Subcommand.RunAsync([.. arguments, "--servers", _first.Addresses]);
        output($"> {string.Join(' ', arguments)}\n{text}");
        return text;
    }
}
