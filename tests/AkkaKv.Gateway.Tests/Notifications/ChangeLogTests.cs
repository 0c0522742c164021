using System.Globalization;
using AkkaKv.Core;

namespace AkkaKv.Gateway.Tests.Notifications;

/// <summary>Tests <c>akkakv:changes</c>, which exposes the log as a stream.</summary>
public sealed class ChangeLogTests : IDisposable
{
    private readonly GatewayFixture _fixture = new();
    private readonly RawClient _client;

    public ChangeLogTests() => _client = _fixture.Connect();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Each_change_names_its_command_and_keys()
    {
        _client.Run("SET a 1 => OK", "SELECT 2 => OK", "MSET b 2 c 3 => OK", "XGROUP CREATE s g $ MKSTREAM => OK");
        var changes = Read("0");
        Assert.Equal(
            ["set 0 a", "mset 2 b c", "xgroup|create 2 s"],
            changes.Select(change => change.Summary));
        Assert.Equal("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n", changes[0].Fields["request"]);
        Assert.StartsWith("*6\r\n$6\r\nXGROUP\r\n$6\r\nCREATE\r\n", changes[2].Fields["request"], StringComparison.Ordinal);
        Assert.Equal(_fixture.Replica.UnixMilliseconds, long.Parse(changes[0].Fields["time"], CultureInfo.InvariantCulture));
    }

    /// <summary>Otherwise a consumer that replays the stream would apply writes that never took effect.</summary>
    [Fact]
    public void Commands_without_effect_are_omitted()
    {
        _client.Run(
            "SET a 1 => OK",
            "SET a 2 NX => nil",
            "DEL none => 0",
            "LPUSH a x => -WRONGTYPE Operation against a key holding the wrong kind of value",
            "WATCH a => OK",
            "MULTI => OK", "SET b 1 => QUEUED", "DEL none => QUEUED", "INCR b => QUEUED", "EXEC => [OK, 0, 2]");
        var other = _fixture.Connect();
        _client.Run("WATCH a => OK");
        other.Run("APPEND a 3 => 2");
        _client.Run("MULTI => OK", "SET b 5 => QUEUED", "EXEC => nil", "SETRANGE a 0 x => 2", "GETDEL b => 2");
        Assert.Equal(
            ["set 0 a", "set 0 b", "incr 0 b", "append 0 a", "setrange 0 a", "getdel 0 b"], Read("0").Select(change => change.Summary));
    }

    [Fact]
    public void Large_transaction_is_shown_once()
    {
        _client.Do("SET", "long", new string('a', 700 * 1024));
        _client.Run("MULTI => OK", "INCR a => QUEUED");
        for (var i = 0; i < 60; i++)
            _client.Run("GET long => QUEUED");
        Assert.Equal(61, _client.Request("EXEC").Items.Count);
        Assert.Equal(["set 0 long", "incr 0 a"], Read("0").Select(change => change.Summary));
    }

    [Fact]
    public void Rolled_back_transaction_is_omitted()
    {
        _client.Do("SET", "long", new string('a', 700 * 1024));
        _client.Run("MULTI => OK");
        for (var i = 0; i < 120; i++)
            _client.Run("GETEX long PERSIST => QUEUED", $"SET k{i} a => QUEUED");
        Assert.Contains("max-command-memory", _client.Request("EXEC").Text, StringComparison.Ordinal);
        _client.Run("SET a 1 => OK");
        Assert.Equal(["set 0 long", "set 0 a"], Read("0").Select(change => change.Summary));
    }

    [Theory]
    [InlineData("COUNT 2")]
    [InlineData("COUNT 2 BLOCK 0")]
    public void Consumers_resume_within_the_last_entry(string options)
    {
        var last = RestoreAndWrite();
        _client.Run("MULTI => OK", "SET a 1 => QUEUED", "SET b 1 => QUEUED", "SET c 1 => QUEUED", "EXEC => [OK, OK, OK]");
        var ids = Read(last).ConvertAll(change => change.Id);

        for (var i = 1; i < ids.Count; i++)
            Assert.Equal(ids.Skip(i).Take(2), Read(ids[i - 1], options).Select(change => change.Id));
    }

    [Fact]
    public void Consumers_get_each_change_once_when_they_resume_from_an_id()
    {
        var ids = new List<string>();
        var last = "0";
        for (var i = 0; i < 10; i++)
            _client.Send($"SET {i} a\r\nDEL none\r\nMULTI\r\nSET x{i} a\r\nDEL x{i}\r\nEXEC\r\n");
        for (var i = 0; i < 60; i++)
            _client.Read();
        while (Read(last, "COUNT 2") is { Count: > 0 } changes)
        {
            Assert.True(changes.Count <= 2);
            ids.AddRange(changes.Select(change => change.Id));
            last = ids[^1];
        }

        Assert.Equal(30, ids.Count);
        Assert.Equal(ids, Read("0").Select(change => change.Id));
        Assert.Equal(ids[^1], Read("+").Single().Id);
        Assert.Empty(Read("$"));
        _client.Send($"XRANGE akkakv:changes {ids[3]} {ids[5]}\r\n");
        Assert.Equal(ids[3..6], _client.Read().Items.Select(change => change.Items[0].Text));
        var about = _client.Request("XINFO", "STREAM", "akkakv:changes").Items;
        Assert.Equal($"last-generated-id, {ids[^1]}", $"{about[0]}, {about[1]}");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void All_blocked_consumers_get_the_next_change(bool hasLease)
    {
        _client.Run("SET a 1 => OK");
        _fixture.Replica.HasLease = hasLease;
        var consumers = Enumerable.Range(0, 20).Select(i => _fixture.SendAndBlock($"XREAD BLOCK 0 STREAMS akkakv:changes $")).ToList();
        _client.Run("SET a 2 NX => nil", "SELECT 1 => OK", "SET b 2 => OK");
        foreach (var consumer in consumers)
            Assert.Equal("set 1 b", Changes(consumer.Read()).Single().Summary);
        Assert.True(_client.Request("XREAD", "BLOCK", "10", "STREAMS", "akkakv:changes", "$").IsNull);
    }

    [Fact]
    public void Blocking_read_does_not_time_out_while_an_acknowledged_change_is_being_written_to_the_local_disk()
    {
        _client.Run("SET a 1 => OK");
        var (first, entries) = (Read("0").Single().Id, _fixture.Replica.Entries);
        _client.Run("SET b 1 => OK"); // It is not read yet, so the gateway has not cached it.
        var unwritten = TakeLastEntryFromDisk(_fixture);

        var consumer = _fixture.SendAndBlock($"XREAD BLOCK 50 STREAMS akkakv:changes {first}");
        Thread.Sleep(200);
        lock (entries)
            entries.Add(unwritten);

        Assert.Equal("set 0 b", Changes(consumer.Read()).Single().Summary);
    }

    [Theory]
    [InlineData("XREAD STREAMS akkakv:changes 0")]
    [InlineData("XREAD BLOCK 10 STREAMS akkakv:changes 0")]
    [InlineData("XREAD STREAMS akkakv:changes +")]
    [InlineData("XRANGE akkakv:changes - +")]
    public void Read_fails_if_the_local_disk_does_not_store_a_change_in_time(string command)
    {
        using var fixture = new GatewayFixture(static settings => settings with { RequestTimeout = TimeSpan.FromMilliseconds(100) });
        var client = fixture.Connect();
        client.Do("STAGE", "BEGIN", "1"); // After a restore, the id with which the read is retried needs a valid tag.
        client.Run("STAGE COMMIT 1 0 0 => 0", "SET written 1 => OK");
        var unwritten = TakeLastEntryFromDisk(fixture);

        Assert.StartsWith("-TRYAGAIN this server's disk", client.Do(command.Split(' ')), StringComparison.Ordinal);

        Assert.Contains("blocked_clients:0", client.Do("INFO", "clients"), StringComparison.Ordinal);
        lock (fixture.Replica.Entries)
            fixture.Replica.Entries.Add(unwritten);
        Assert.Contains("written", client.Request(command.Split(' ')).ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Consumer_with_all_changes_does_not_wait_for_the_disk()
    {
        _client.Run("SET a 1 => OK");
        var last = Read("0").Single().Id;
        _client.Run("RPOP jobs => nil");
        TakeLastEntryFromDisk(_fixture);

        Assert.Empty(Read(last));
    }

    /// <summary>A consumer that has missed changes must not continue unaware of the gap.</summary>
    [Fact]
    public void Reading_compacted_changes_returns_an_error()
    {
        for (var i = 0; i < 5; i++)
            _client.Do("SET", $"{i}", "a");
        var ids = Read("0").Select(change => change.Id).ToList();
        lock (_fixture.Replica.Entries)
            _fixture.Replica.Entries.RemoveRange(0, 4);
        Assert.StartsWith("GONE this server's log no longer has", ReadReply(ids[0]).Text, StringComparison.Ordinal);
        Assert.Equal(ids[3..], Read("0").Select(change => change.Id));
        Assert.Equal(ids[4..], Read(ids[3]).Select(change => change.Id));
        Assert.Empty(Read("999999"));
    }

    /// <summary>Workers that poll an empty queue fill the log without changing anything.</summary>
    [Fact]
    public void Consumer_with_all_changes_continues_after_a_pause_that_was_compacted()
    {
        _client.Run("SET a 1 => OK", "SET b 1 => OK");
        var ids = Read("0").ConvertAll(change => change.Id);
        var blocked = _fixture.SendAndBlock($"XREAD BLOCK 0 STREAMS akkakv:changes {ids[1]}");
        for (var i = 0; i < 50; i++)
            _client.Run("RPOP jobs => nil");
        lock (_fixture.Replica.Entries)
            _fixture.Replica.Entries.RemoveRange(0, 40);

        _client.Run("SET c 1 => OK");
        Assert.Equal("set 0 c", Changes(blocked.Read()).Single().Summary);
        for (var i = 0; i < 50; i++)
            _client.Run("RPOP jobs => nil");
        _client.Run("SET d 1 => OK");

        Assert.Equal(["set 0 c", "set 0 d"], Read(ids[1]).Select(change => change.Summary));
        Assert.StartsWith("GONE", ReadReply(ids[0]).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("SET akkakv:changes a", "is read-only")]
    [InlineData("XADD akkakv:changes * a b", "is read-only")]
    [InlineData("RENAME a akkakv:changes", "is read-only")]
    [InlineData("XREADGROUP GROUP g c STREAMS akkakv:changes >", "is read-only")]
    [InlineData("XREAD STREAMS akkakv:changes s 0 0", "not in a script or transaction")]
    [InlineData("XREAD STREAMS s akkakv:changes 0 0", "not in a script or transaction")]
    [InlineData("XREAD BLOCK 0 STREAMS akkakv:changes s 99999 99999", "not in a script or transaction")]
    [InlineData("XREAD BLOCK 0 STREAMS akkakv:changes s $ $", "not in a script or transaction")]
    [InlineData("XREAD BLOCK 0 STREAMS s akkakv:changes $ $", "not in a script or transaction")]
    public void Change_stream_must_be_read_alone_and_cannot_be_written(string command, string error)
    {
        _client.Send(command + "\r\n");
        Assert.Contains(error, _client.Read().Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("XREAD STREAMS KEY (5-0")]
    [InlineData("XREAD BLOCK 0 STREAMS KEY undefined")]
    [InlineData("XREAD COUNT x STREAMS KEY 0")]
    [InlineData("XREAD BLOCK -1 STREAMS KEY 0")]
    [InlineData("XRANGE KEY x +")]
    [InlineData("XRANGE KEY - + COUNT")]
    [InlineData("XINFO STREAM KEY NONSENSE")]
    public void Malformed_read_fails_as_for_any_stream(string command)
    {
        _client.Run("XADD KEY 1 f v => 1-0");
        var expected = _client.Do(command.Split(' '));

        Assert.StartsWith("-ERR", expected, StringComparison.Ordinal);
        Assert.Equal(expected, _client.Do(command.Replace("KEY", "akkakv:changes", StringComparison.Ordinal).Split(' ')));
    }

    [Fact]
    public void There_is_no_last_change_in_a_new_store_or_right_after_a_restore()
    {
        Assert.Empty(Read("+"));
        _client.Do("STAGE", "BEGIN", "1");
        _client.Run("STAGE COMMIT 1 0 0 => 0");
        Assert.Empty(Read("+"));
        _client.Run($"XRANGE akkakv:changes {LastId()} + => []");

        var consumer = _fixture.SendAndBlock("XREAD BLOCK 0 STREAMS akkakv:changes +");
        _client.Run("SET b 1 => OK");

        Assert.Equal("set 0 b", Changes(consumer.Read()).Single().Summary);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(50)]
    public void Consumer_that_began_in_a_new_store_gets_its_first_change(int compactedEntries)
    {
        var start = LastId();
        Assert.Empty(Read(start));
        for (var i = 0; i < compactedEntries; i++)
            _client.Run("RPOP jobs => nil");
        lock (_fixture.Replica.Entries)
            _fixture.Replica.Entries.RemoveRange(0, compactedEntries);

        _client.Run("SET a 1 => OK");

        Assert.Equal("set 0 a", Read(start).Single().Summary);
        Assert.Single(_client.Request("XRANGE", "akkakv:changes", start, "+").Items);
    }

    [Fact]
    public void Consumer_that_began_in_a_new_store_notices_a_restore()
    {
        var start = LastId();
        var blocked = _fixture.SendAndBlock($"XREAD BLOCK 0 STREAMS akkakv:changes {start}");

        RestoreAndWrite();

        Assert.StartsWith("GONE", blocked.Read().Text, StringComparison.Ordinal);
        Assert.StartsWith("GONE", ReadReply(start).Text, StringComparison.Ordinal);
    }

    /// <summary>The restored data may come from a cluster whose readers hold ids before, within or beyond this log.</summary>
    [Theory]
    [InlineData("1-0")]
    [InlineData("6-0")]
    [InlineData("48213-2")]
    [InlineData("6-1000000000000000")]
    public void After_a_restore_an_id_of_another_cluster_is_gone(string id)
    {
        RestoreAndWrite();

        Assert.StartsWith("GONE", ReadReply(id).Text, StringComparison.Ordinal);
        Assert.StartsWith("GONE", ReadReply(id, "BLOCK 0").Text, StringComparison.Ordinal);
        Assert.StartsWith("-GONE", _client.Do("XRANGE", "akkakv:changes", "(" + id, "+"), StringComparison.Ordinal);
    }

    [Fact]
    public void After_a_restore_the_stream_is_followed_by_its_own_ids_and_by_log_indexes()
    {
        var start = RestoreAndWrite();
        var ids = Read(start).ConvertAll(change => change.Id);
        var index = ids[2].Split('-')[0];

        Assert.Equal(6, ids.Count);
        Assert.Equal(ids, Read("0").Select(change => change.Id));
        Assert.Equal(ids[3..], Read(ids[2]).Select(change => change.Id));
        Assert.Equal([ids[^1]], Read("+").Select(change => change.Id));
        Assert.Equal([ids[2]], Range(ids[2], ids[2]));
        Assert.Equal([ids[2]], Range("(" + ids[1], "(" + ids[3]));
        Assert.Equal(ids[2..], Range(index, "+"));
        foreach (var from in new[] { "$", ids[^1], "999999" })
        {
            var reader = _fixture.Connect();
            reader.Send($"XREAD BLOCK {(from == "999999" ? 50 : 0)} STREAMS akkakv:changes {from}\r\n");
            Assert.True(SpinWait.SpinUntil(() => from != "$" || GatewayFixture.BlockedClientCount(_client) == 1, RawClient.Timeout));
            _client.Run("DEL none => 0", "SET later 1 => OK");
            Assert.Equal(from != "999999", Changes(reader.Read()).Exists(change => change.Summary == "set 0 later"));
        }

        IEnumerable<string> Range(string first, string last)
        {
            _client.Send($"XRANGE akkakv:changes {first} {last}\r\n");
            return _client.Read().Items.Select(change => change.Items[0].Text);
        }
    }

    private static Entry TakeLastEntryFromDisk(GatewayFixture fixture)
    {
        var entries = fixture.Replica.Entries;
        lock (entries)
        {
            var last = entries[^1];
            entries.RemoveAt(entries.Count - 1);
            return last;
        }
    }

    private string LastId() => _client.Request("XINFO", "STREAM", "akkakv:changes").Items[1].Text;

    /// <summary>Returns the last id right after the restore.</summary>
    private string RestoreAndWrite()
    {
        _client.Do("STAGE", "BEGIN", "1");
        _client.Run("STAGE COMMIT 1 0 0 => 0");
        var start = LastId();
        for (var i = 0; i < 6; i++) _client.Run($"SET new{i} 1 => OK");
        return start;
    }

    private List<(string Id, string Summary, Dictionary<string, string> Fields)> Read(string after, string options = "") =>
        Changes(ReadReply(after, options));

    private Resp.RespValue ReadReply(string after, string options = "")
    {
        _client.Send($"XREAD {options} STREAMS akkakv:changes {after}\r\n");
        return _client.Read();
    }

    private static List<(string Id, string Summary, Dictionary<string, string> Fields)> Changes(Resp.RespValue reply)
    {
        Assert.False(reply.IsError, reply.Text);
        return reply.IsNull ? [] : [.. reply.Items[0].Items[1].Items.Select(change =>
        {
            var fields = change.Items[1].Items.Chunk(2).ToDictionary(pair => pair[0].Text, pair => pair[1].Text);
            var keys = fields.Where(field => field.Key.StartsWith("key", StringComparison.Ordinal)).Select(field => field.Value);
            return (change.Items[0].Text, string.Join(' ', [fields["command"], fields["database"], .. keys]), fields);
        })];
    }
}
