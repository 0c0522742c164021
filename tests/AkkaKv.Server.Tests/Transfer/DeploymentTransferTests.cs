using System.Globalization;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands.Shards;
using AkkaKv.Server.Tests.Import;
using AkkaKv.Server.Tests.Processes;
using AkkaKv.Server.Tests.RoundTrip;
using AkkaKv.Transfer;
using static AkkaKv.Server.Tests.Import.SourceData;

namespace AkkaKv.Server.Tests.Transfer;

/// <summary>The steps share four server processes, and follow a deployment from one shard to three and on to two.</summary>
public sealed class DeploymentTransferTests : ProcessTestBase
{
    private const string Library = "#!lua name=followed\nredis.register_function('followed', function() return 1 end)";

    private readonly TransferStore _plain = new(isClusterMode: false);
    private readonly TransferStore[] _shards = [new(isClusterMode: true), new(isClusterMode: true), new(isClusterMode: true)];
    private List<string> _scripts = [];
    private List<string> _expected = [];

    [HeavyFact]
    public async Task Data_is_transferred_between_any_numbers_of_shards()
    {
        await Task.WhenAll(_shards.Append(_plain).Select(store => Own(store).WaitUntilReadyAsync()));
        FillPlainStore();
        Backup(_plain, "one");
        await FollowAsync(_shards[..1]);
        Restore("one", _shards[..1]);

        await _shards[0].AddAsync(_shards[1]);
        await _shards[0].AddAsync(_shards[2]);
        await ChangePlanAsync("SHARD REBALANCE", _shards);
        await FollowAsync(_shards);
        Assert.DoesNotContain("left out", Restore("one", _shards));
        Backup(_shards[1], "three");
        AssertThatOneRefusalChangesNoShard();
        AssertThatFailedCommitNamesTheShards();
        Restore("three", [_plain]);
        Restore("three", _shards);
        AssertThatExportsAgree();
        AssertThatSeriesIsPrunedAndRecordedInEachShard();

        await ChangePlanAsync("SHARD REMOVE 2", _shards[..2]);
        Restore("three", _shards[..2]);
        await AssertThatPointInTimeBackupCoversOneShardAsync(1);
        await AssertThatPointInTimeBackupCoversOneShardAsync(0);
        await AssertThatLostShardIsReplacedFromABackupAsync();
    }

    private void FillPlainStore()
    {
        using var client = StoreContent.Connect(_plain.Server);
        _scripts = StoreContent.Fill(client, [.. new RandomDataset(seed: 1).Small(), ["FT.CREATE", "titles", "SCHEMA", "t", "TEXT"]]);
        _expected = _plain.ReadContent(_scripts);
    }

    private async Task ChangePlanAsync(string command, TransferStore[] shards)
    {
        Assert.Equal("OK", _shards[0].Call(command));
        foreach (var shard in shards)
            await shard.WaitUntilSettledAsync(shards.Length);
    }

    private void Backup(TransferStore store, string name) => LiveBackup.Run([store.Address], BackupAt(name), TextWriter.Null);

    private string Restore(string name, TransferStore[] shards)
    {
        using var output = new StringWriter();
        Array.ForEach(shards, static shard => Assert.Equal("OK", shard.Call("FLUSHDB")));
        Assert.Equal("OK", shards[0].Call("FUNCTION FLUSH"));
        shards[^1].Call("FT.DROPINDEX titles");
        new Restorer([shards[^1].Address], replacesData: true, restoresUsers: false, output).Run(BackupAt(name));
        AssertContent(shards);
        Assert.All(shards, static shard => Assert.Equal("[titles]", shard.Call("FT._LIST")));
        return output.ToString();
    }

    /// <summary>Every shard must have all libraries and scripts, and every key must be in one.</summary>
    private void AssertContent(TransferStore[] shards)
    {
        static bool IsShared(string line) => line.Split(' ')[0] is "library" or "script";
        var lines = Array.ConvertAll(shards, shard => shard.ReadContent(_scripts).ToLookup(IsShared));
        Assert.All(lines, shard => Assert.Equal(_expected.Where(IsShared), shard[true]));
        var keys = lines.SelectMany(static shard => shard[false]).Order(StringComparer.Ordinal);
        Assert.Equal(_expected.Where(static line => !IsShared(line)), keys);
    }

    /// <summary>With three shards, the keys a, b and c are each in another one.</summary>
    private static async Task FollowAsync(TransferStore[] shards)
    {
        using var source = new MockSource();
        using var stop = new CancellationTokenSource();
        source.Offer(Rdb(RdbAux("redis-ver", "7.4.2") + RdbKey("a", "1") + RdbKey("b", "1") + RdbKey("c", "1")));
        var import = new Importer([shards[^1].Address], isForced: true, TextWriter.Null);
        var following = Task.Run(() => import.Follow(source.Address(), stop.Token));
        await shards[0].EventuallyAsync(() => following.IsCompleted || source.Received.Contains($"REPLCONF ACK {source.Offset}"), "loaded");

        source.Propagate("SELECT 0", "FT.CREATE old SCHEMA t TEXT", "FT.CREATE new SCHEMA t TEXT", "FLUSHALL", "MSET a 1 b 1 c 1");
        source.Propagate(
            "SELECT 1", "MSET a 1 b 1 c 1", "FLUSHDB", "SELECT 0", "MULTI", "INCR a", "INCR b", "EXEC", "MSET d 4 e 5 f 6", "DEL c e",
            "RENAME d {a}d", "PUBLISH news 1", "JSON.MSET {a}j $ [1] {b}j $ [1,2]", "JSON.DEL {a}j $[0]", "JSON.DEL {b}j $[0]");
        source.Propagate("FT.CREATE new SCHEMA n NUMERIC", "FT.ALIASADD alias new", "HSET {a}h n 1", "HSET {b}h n 2", "HSET {c}h n 3");
        source.PropagateEncoded(List(Bulk("FUNCTION"), Bulk("LOAD"), Bulk(Library)));
        await stop.CancelAsync();

        await following;
        var values = shards.SelectMany(static shard => "a b c d e f {a}d".Split(' ').Select(key => $"{key}={shard.Call($"GET {key}")}"));
        Assert.Equal(
            ["a=2", "b=2", "c=nil", "d=nil", "e=nil", "f=6", "{a}d=4"],
            values.Where(static value => !value.Contains("MOVED", StringComparison.Ordinal)).Order(StringComparer.Ordinal));
        Assert.Single(shards, static shard => shard.Call("JSON.GET {a}j") == "[]");
        Assert.Single(shards, static shard => shard.Call("JSON.GET {b}j") == "[2]");
        Assert.All(shards, static shard => Assert.Equal("1", shard.Call("FCALL followed 0")));
        Assert.All(shards, static shard => Assert.Equal("[new]", shard.Call("FT._LIST")));
        Assert.All(shards, static shard => Assert.Matches("{a}h.*{b}h.*{c}h.*total_results, 3", shard.Call("FT.SEARCH alias * SORTBY n")));
        Assert.All(shards, static shard => Assert.DoesNotMatch("db[1-9]", shard.Call("INFO keyspace")));
    }

    private void AssertThatOneRefusalChangesNoShard()
    {
        Array.ForEach(_shards, static shard => shard.Call("FLUSHALL"));
        using var staging = new DeploymentStaging(DeploymentDiscovery.Discover([_shards[0].Address]), StagingMode.IntoEmpty, SlotSet.All);
        staging.Execute(0, Arg.Command("MSET", "a", "new", "b", "new", "c", "new"));
        _shards[1].Call("SET c old");

        Assert.StartsWith("Shard 1: The store holds 1 keys", Assert.Throws<StoreUnchangedException>(() => staging.Commit()).Message);
        Assert.Equal(["0", "1", "0"], _shards.Select(static shard => shard.Call("DBSIZE")));
    }

    /// <summary>A wrong map sends the key c to shard 0, which refuses it only at its commit.</summary>
    private void AssertThatFailedCommitNamesTheShards()
    {
        var shards = DeploymentDiscovery.Discover([_shards[0].Address]).Shards;
        var wrong = new DeploymentMap([shards[0], shards[1] with { Slots = SlotSet.Empty }, shards[2]]);
        using var staging = new DeploymentStaging(wrong, StagingMode.Replace, SlotSet.All);
        staging.Execute(0, Arg.Command("MSET", "a", "new", "b", "new", "c", "new"));

        var failure = Assert.Throws<IOException>(() => staging.Commit());

        Assert.Matches("^Shard 0: .* It has its old data.\nShards with the new data: 1, 2. It is safe", failure.Message);
        Assert.Equal(["0", "0", "1"], _shards.Select(static shard => shard.Call("DBSIZE")));
    }

    private void AssertThatExportsAgree()
    {
        new Exporter([_shards[2].Address], backup: null, TextWriter.Null).Run(Folder.At("live export"));
        new Exporter([], BackupAt("one"), TextWriter.Null).Run(Folder.At("plain export"));
        Assert.Equal(CommandsOf("plain export"), CommandsOf("live export"));

        List<string> CommandsOf(string name)
        {
            using var file = File.OpenRead(Folder.At(name));
            var (input, commands) = (new InputBuffer(file), new List<string>());
            for (var reader = new ChangeReader(input); input.Peek() >= 0;)
                commands.AddRange(reader.Read().Select(Format));
            return [.. commands.Order(StringComparer.Ordinal)];
        }

        // Functions and scripts belong to no database.
        static string Format(SourceChange change) =>
            (change.Command[0].Is("FUNCTION") || change.Command[0].Is("SCRIPT") ? -1 : change.Database)
            + $" {string.Join(' ', change.Command.Select(static argument => Convert.ToHexString(argument.Span)))}";
    }

    private void AssertThatSeriesIsPrunedAndRecordedInEachShard()
    {
        var series = BackupLocation.Local(Directory.CreateDirectory(Folder.At("series")).FullName + "/");
        LiveBackup.Run([_shards[1].Address], series, TextWriter.Null);
        var started = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        LiveBackup.Run([_shards[2].Address], series, TextWriter.Null, keep: 1);

        Assert.Single(Directory.GetFiles(series.Path));
        Assert.All(_shards, shard => Assert.InRange(RecordedTimeOf(shard), started, long.MaxValue));
    }

    private static long RecordedTimeOf(TransferStore shard) => long.Parse(shard.Call("BACKUP RECORD 1"), CultureInfo.InvariantCulture);

    private async Task AssertThatPointInTimeBackupCoversOneShardAsync(int id)
    {
        var (shard, other) = (_shards[id], _shards[1 - id]);
        Backup(other, $"before {id}");
        await shard.Server.StopAsync();
        Assert.StartsWith($"Shard {id} is down", Assert.Throws<IOException>(() => Backup(other, "incomplete")).Message);
        Assert.False(File.Exists(Folder.At("incomplete")));

        using var output = new StringWriter();
        PointInTimeBackup.Run(shard.Server.DataDirectory, BackupAt($"before {id}"), until: null, BackupAt($"shard {id}"), output);
        Assert.Contains($"shard {id} alone", output.ToString());

        shard.Server.Start();
        await shard.WaitUntilReadyAsync();
        new Restorer([other.Address], replacesData: true, restoresUsers: false, output).Run(BackupAt($"shard {id}"));
        AssertContent(_shards[..2]);
    }

    private async Task AssertThatLostShardIsReplacedFromABackupAsync()
    {
        using var output = new StringWriter();
        await _shards[1].Server.StopAsync();
        LiveBackup.Run([_shards[0].Address], BackupAt("partial"), output, allowsPartial: true);
        Assert.Matches("Missing: the slots .* of shard 1", output.ToString());

        await _plain.WaitUntilReadyAsync();
        var command = new ShardCommand([_shards[0].Address], output, CancellationToken.None);
        Task Replace(string? backup) =>
            command.ReplaceAsync(1, _plain.Address, backup, acceptsLoss: false, alsoLost: [], ignoresClock: false);
        Assert.Contains("Pass --from", (await Assert.ThrowsAsync<IOException>(() => Replace(null))).Message);
        var refusal = await Assert.ThrowsAsync<StoreUnchangedException>(() => Replace(Folder.At("partial")));
        Assert.Contains("lacks the slots", refusal.Message);
        await Replace(Folder.At("three"));

        AssertContent([_shards[0], _plain]);
    }
}
