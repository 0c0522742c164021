using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.RespClient;
using AkkaKv.Server.Tests.Import;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Tests restore together with failover, the memory limit, users and connected clients.</summary>
[Collection(nameof(WithImportTarget))]
public sealed class RestoreTests(ImportTarget shared) : ProcessTestBase
{
    private ProcessCluster _cluster = null!;
    private ImmutableArray<ServerAddress> _servers;

    [HeavyFact]
    public async Task Restore_continues_when_the_leader_is_killed_halfway()
    {
        const int Keys = 20_000;
        await StartAsync(servers: 3);
        var leader = (await _cluster.LeaderAsync()).Id - 1;
        var survivor = (leader + 1) % 3;
        Send(survivor, "SET", "old", "1");

        using var staging = StagingClient.Begin([_servers[leader], .. _servers.RemoveAt(leader)], StagingMode.Replace);
        for (var i = 0; i < Keys; i++)
        {
            staging.Add(0, new StringItem(Encoding.ASCII.GetBytes($"key{i}"), new byte[200], LogIndex.Zero, Item.NoExpiry));
            staging.Execute(0, ["INCR"u8.ToArray(), "counter"u8.ToArray()]);
            if (i == Keys / 2)
                _cluster.Servers[leader].Kill();
        }

        Assert.Equal("1", Send(survivor, "DBSIZE"));
        Assert.Equal(Keys + 1, staging.Commit());
        Assert.Equal(($"{Keys}", "0"), (Send(survivor, "GET", "counter"), Send(survivor, "EXISTS", "old")));
    }

    [Fact]
    public async Task Restore_that_does_not_fit_is_refused_and_evicts_nothing()
    {
        await StartAsync(servers: 1, "max-memory = 8MiB, max-memory-policy = allkeys-lru");
        for (var i = 0; i < 50; i++)
            Send(0, "SET", $"key{i}", new string('x', 100_000));
        var file = Backup();

        var refusal = Assert.Throws<StoreUnchangedException>(() => Restore(file));
        Assert.Contains("FLUSHALL", refusal.Message, StringComparison.Ordinal);

        // The servers enforce the limit too, for an import of unknown size.
        using (var staging = StagingClient.Begin(_servers, StagingMode.Replace))
        {
            var value = new byte[6_000_000];
            refusal = Assert.Throws<StoreUnchangedException>(() => staging.Add(0, new StringItem("k"u8, value, default, Item.NoExpiry)));
            Assert.Contains("max-memory", refusal.Message, StringComparison.Ordinal);
        }

        Assert.Equal("50", Send(0, "DBSIZE"));
        Send(0, "FLUSHALL");
        Assert.Contains("50 keys", Restore(file), StringComparison.Ordinal);
    }

    [HeavyFact]
    public async Task Backup_of_a_full_store_fits_into_an_empty_one_with_the_same_limit()
    {
        await StartAsync(servers: 1, "max-memory = 16MiB");
        var keys = 0;
        using var client = _cluster[1].Connect();
        while (client.Do("SET", $"key{keys}", new string('x', 20_000)) == "OK")
            keys++;
        var file = Backup();
        Assert.Equal($"{240 * 1024}", Send(0, "STAGE", "BEGIN", "1", "REPLACE"));
        Send(0, "STAGE", "END", "1");
        Send(0, "FLUSHALL");
        await Wait.UntilAsync(() => Task.FromResult(Send(0, "SET", "probe", "1") == "OK"), "the server has seen that it is empty");
        Send(0, "DEL", "probe");

        Assert.Contains($"{keys} keys", Restore(file), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Users_are_restored_only_on_request()
    {
        await UseSharedServerAsync();
        Send(0, "ACL", "SETUSER", "revoked", "on", ">password", "+@all");
        var file = Backup();
        Send(0, "ACL", "DELUSER", "revoked");

        Assert.Contains("--users", Restore(file), StringComparison.Ordinal);
        Assert.StartsWith("WRONGPASS", Send(0, "AUTH", "revoked", "password"), StringComparison.Ordinal);

        Restore(file, restoresUsers: true);
        Assert.Equal("OK", Send(0, "AUTH", "revoked", "password"));
    }

    [Fact]
    public async Task Connected_clients_notice_that_all_data_was_replaced()
    {
        await StartAsync(servers: 1);
        Send(0, "RPUSH", "jobs", "restored");
        Send(0, "SET", "watched", "1");
        var file = Backup();
        Assert.Equal("1", Send(0, "DEL", "jobs"));
        using var client = new FailoverConnection(_servers);
        client.Execute("WATCH", "watched");
        var before = client.Execute("XINFO", "STREAM", "akkakv:changes").Items[1].Text;
        using var worker = new FailoverConnection(_servers);
        worker.EnsureConnected();
        var blocked = Task.Run(() => worker.Execute("BLPOP", "jobs", "0"));
        await Wait.UntilAsync(
            () => blocked.IsCompleted || Send(0, "INFO", "clients").Contains("blocked_clients:1", StringComparison.Ordinal));
        if (blocked.IsCompleted) Assert.Fail($"BLPOP did not block: {await blocked}");

        Restore(file);

        Assert.Equal("restored", (await blocked).Items[1].Text);
        client.Execute("MULTI");
        client.Execute("SET", "watched", "2");
        Assert.True(client.Execute("EXEC").IsNull);
        Assert.StartsWith("GONE", Send(0, "XREAD", "STREAMS", "akkakv:changes", before), StringComparison.Ordinal);
        var after = client.Execute("XINFO", "STREAM", "akkakv:changes").Items[1].Text;
        client.Execute("SET", "later", "1");
        var changes = client.Execute("XREAD", "BLOCK", "0", "STREAMS", "akkakv:changes", after);
        Assert.Contains("later", changes.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Scripts_read_a_later_time_than_those_of_the_backup_unless_the_clock_is_ignored()
    {
        const string ReadTime = "local t = redis.call('TIME') redis.call('SET', 'k', 1) return t[1] * 1000000 + t[2]";
        await UseSharedServerAsync();
        long ScriptTime() => long.Parse(Send(0, "EVAL", ReadTime, "0"), CultureInfo.InvariantCulture);
        var state = BackupFile.Read(BackupLocation.Local(Backup()), static _ => new SnapshotReader()).Parts[0];

        state.Parts.ScriptClock.Last = ScriptTime() + 1_000_000;
        Restore(Write(state));
        Assert.InRange(ScriptTime(), state.Parts.ScriptClock.Last + 1, long.MaxValue);

        state.Parts.ScriptClock.Last += 3_600_000_000;
        var refusal = Assert.Throws<StoreUnchangedException>(() => Restore(Write(state)));
        Assert.Contains("--ignore-clock", refusal.Message, StringComparison.Ordinal);
        Assert.Equal("1", Send(0, "DBSIZE"));

        new Restorer(_servers, replacesData: true, restoresUsers: false, TextWriter.Null) { IgnoresClock = true }
            .Run(BackupLocation.Local(Write(state)));
        Assert.Equal("0", Send(0, "DBSIZE"));
    }

    [Fact]
    public async Task Backup_that_records_no_time_of_a_script_is_judged_by_its_last_entry()
    {
        await UseSharedServerAsync();
        using var output = new StringWriter();
        var soon = DateTimeOffset.UtcNow.AddMilliseconds(500);

        ClockCheck.AwaitTime(scriptTime: 0, soon.ToUnixTimeMilliseconds(), _servers, output);
        var milliseconds = Send(0, "EVAL", "local t = redis.call('TIME') return t[1] * 1000 + math.floor(t[2] / 1000)", "0");
        Assert.InRange(long.Parse(milliseconds, CultureInfo.InvariantCulture), soon.ToUnixTimeMilliseconds(), long.MaxValue);

        ClockCheck.AwaitTime(scriptTime: 0, soon.AddHours(1).ToUnixTimeMilliseconds(), _servers, output);
        Assert.Contains("Fencing tokens may repeat", output.ToString(), StringComparison.Ordinal);
    }

    private string Write(KeyValueState state)
    {
        using var view = state.OpenView();
        var (writer, bytes) = (new SnapshotWriter(view), new ArrayBufferWriter<byte>());
        while (writer.WriteNext(bytes))
        {
        }

        File.WriteAllBytes(Folder.At("edited"), bytes.WrittenSpan);
        return Folder.At("edited");
    }

    private async Task StartAsync(int servers, string settings = "")
    {
        _cluster = NewCluster(servers, settings);
        _servers = [.. _cluster.Servers.Select(static server => server.ToAddress())];
        await _cluster.StartAllAsync();
        foreach (var server in _cluster.Servers)
            await server.ExpectAsync("STAGE END 1", "+OK");
    }

    private Task UseSharedServerAsync()
    {
        _servers = [shared.Address];
        return shared.Emptied().ExpectAsync("STAGE END 1", "+OK");
    }

    private string Send(int server, params string[] command)
    {
        using var connection = new FailoverConnection([_servers[server]]);
        var reply = connection.Execute(command);
        return reply.Kind == Resp.RespKind.Integer ? $"{reply.Integer}" : reply.Text;
    }

    private string Backup()
    {
        LiveBackup.Run(_servers, BackupAt("backup"), TextWriter.Null);
        return Folder.At("backup");
    }

    private string Restore(string file, bool restoresUsers = false)
    {
        using var output = new StringWriter();
        new Restorer(_servers, replacesData: true, restoresUsers, output).Run(BackupLocation.Local(file));
        return output.ToString();
    }
}
