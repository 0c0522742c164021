using System.Runtime.CompilerServices;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests commands that enter the log in chunks (rule R28).</summary>
[Trait("Speed", "Slow")]
public sealed class UploadTests
{
    private const int MiB = 1024 * 1024;

    private static readonly string Value = string.Concat(Enumerable.Range(0, 5 * MiB / 8).Select(static i => $"{i:x8}"));

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_long_value_reaches_every_server_in_short_entries(int ordinal)
    {
        var cluster = TestCluster.Running();
        var reply = cluster.Put(ordinal, "long", Value);
        cluster.Run(200);

        Assert.Equal("+OK\r\n", TextOf(reply));
        Assert.All(cluster.Servers[1].Storage.Entries, static entry => Assert.InRange(entry.Payload.Length, 0, MiB + 1024));
        for (var server = 0; server < 3; server++) Assert.True(Value == cluster.LocalGet(server, "long"));
        Assert.All(cluster.Servers, static server => Assert.Equal(0, server.Replica!.State.Uploads.MemoryBytes));
    }

    [Fact]
    public void The_timeout_follows_progress_and_other_writes_pass_between_the_chunks()
    {
        var cluster = TestCluster.Running(configure: static settings =>
            settings with { RequestTimeout = TimeSpan.FromMilliseconds(200), UploadChunkBytes = 64 * 1024 });
        cluster.Latency = TimeSpan.FromMilliseconds(5);
        var upload = cluster.Put(1, "long", Value);
        cluster.Run(300);
        var other = cluster.Put(1, "short", "v");
        cluster.Run(100);
        Assert.Equal((null, ReplyStatus.Committed), (upload.Status, other.Status));

        cluster.Run(3000);
        Assert.Equal("+OK\r\n", TextOf(upload));
    }

    [Fact]
    public void Three_chunks_share_a_round_trip()
    {
        var cluster = TestCluster.Running();
        cluster.Latency = TimeSpan.FromMilliseconds(10);
        MillisecondsOf("opens the session");
        var roundTrip = MillisecondsOf("v");

        // Six chunks and the commit.
        Assert.InRange(MillisecondsOf(Value), 2 * roundTrip, 4 * roundTrip);

        int MillisecondsOf(string value)
        {
            var (reply, milliseconds) = (cluster.Put(1, "key", value), 0);
            for (; reply.Status is null; milliseconds++) cluster.Run(1);
            Assert.Equal("+OK\r\n", TextOf(reply));
            return milliseconds;
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(5)]
    public void Chunks_that_overtake_a_lost_one_are_sent_again(int lost)
    {
        var (cluster, chunks) = (TestCluster.Running(), 0);
        cluster.Drops = (_, outgoing) => outgoing.Message is Message.Forward { Requests.Length: > MiB } && ++chunks == lost;
        var reply = cluster.Put(1, "long", Value);
        cluster.Run(2000);

        Assert.Equal("+OK\r\n", TextOf(reply));
        Assert.True(Value == cluster.LocalGet(2, "long"));
    }

    [Fact]
    public void A_server_that_restarts_from_a_snapshot_in_the_middle_gets_the_whole_value()
    {
        var (cluster, reply) = HalfUploaded();
        cluster.Servers[2].TakeSnapshot();
        cluster.Servers[2].Kill();
        cluster.Servers[2].Start();
        Assert.InRange(cluster.Servers[2].Replica!.State.Uploads.ToImages().Single().Received, 2 * MiB, 4 * MiB);
        cluster.Run(3000);

        Assert.Equal("+OK\r\n", TextOf(reply));
        Assert.True(Value == cluster.LocalGet(2, "long"));
    }

    /// <summary>The second element begins a snapshot block, which then holds nothing else.</summary>
    [Fact]
    public void Consecutive_long_elements_survive_a_snapshot()
    {
        var cluster = TestCluster.Running(1);
        cluster.Submit(0, static writer => writer.Add("RPUSH", "list", Value, Value, "short"));
        cluster.Run(200);
        cluster.Servers[0].TakeSnapshot();
        cluster.Servers[0].Kill();
        cluster.Servers[0].Start();

        Assert.Equal(3, cluster.Servers[0].Replica!.State.Find("list"u8)!.ElementCount);
    }

    [Fact]
    public void An_interrupted_upload_is_not_executed_and_its_memory_is_freed()
    {
        var (cluster, reply) = HalfUploaded();
        var state = cluster.Servers[0].Replica!.State;
        cluster.Isolate(1);
        cluster.Run(6000);
        Assert.Equal(ReplyStatus.TryAgain, reply.Status);
        Assert.InRange(state.MemoryBytes, Value.Length, long.MaxValue);

        cluster.Heal();
        cluster.Run(2000);
        Assert.InRange(state.MemoryBytes, 0, MiB);
        Assert.Equal("(none)", cluster.LocalGet(0, "long"));
    }

    /// <summary>The reply ends the client's reservation, so the next long request may take that memory.</summary>
    [Fact]
    public void A_refused_upload_frees_its_request_while_chunks_are_in_flight()
    {
        var (cluster, reply) = (TestCluster.Running(), new TestReply());
        cluster.Drops = static (_, outgoing) => outgoing.Message is Message.Forward { Requests.Length: > MiB };
        var request = Submit(cluster.Servers[1].Replica!, reply);
        cluster.Run(100);

        reply.IsWithdrawn = true;
        cluster.Run(1000);
        GC.Collect();

        Assert.Equal((ReplyStatus.Killed, false), (reply.Status, request.IsAlive));
        cluster.Drops = static (_, _) => false;
        var next = cluster.Put(1, "next", Value);
        cluster.Run(3000);
        Assert.Equal(("+OK\r\n", "(none)"), (TextOf(next), cluster.LocalGet(0, "long")));

        [MethodImpl(MethodImplOptions.NoInlining)]
        static WeakReference Submit(Replica replica, TestReply reply)
        {
            var writer = new OperationWriter();
            writer.Add("SET", "long", Value);
            var bytes = writer.Written.ToArray();
            replica.Submit(new ClientRequest(bytes, 1, reply));
            return new WeakReference(bytes);
        }
    }

    [Fact]
    public void A_restarted_server_frees_the_upload_of_its_earlier_run()
    {
        var (cluster, _) = HalfUploaded();
        cluster.Servers[1].Kill();
        cluster.Run(1000);
        Assert.True(cluster.Servers[0].Replica!.State.Uploads.HasUploadOf(new ReplicaId(1)));

        cluster.Servers[1].Start();
        cluster.Run(2000);
        Assert.All(cluster.Servers, static server => Assert.Equal(0, server.Replica!.State.Uploads.MemoryBytes));
    }

    [Fact]
    public void The_upload_of_a_server_that_never_returns_expires()
    {
        var (cluster, _) = HalfUploaded();
        cluster.Servers[1].Kill();
        cluster.Run((int)UploadTable.IdleMillisecondsMax + 2000);

        Assert.Equal(0, cluster.Servers[0].Replica!.State.Uploads.MemoryBytes);
    }

    [Fact]
    public void An_upload_that_full_disks_refuse_is_freed_and_the_next_one_succeeds()
    {
        var cluster = TestCluster.Running(configure: static settings => settings with { UploadChunkBytes = 16 * 1024 });
        cluster.Latency = TimeSpan.FromMilliseconds(5);
        var refused = cluster.Put(1, "long", Value);
        cluster.Run(100);
        foreach (var server in cluster.Servers) server.Replica!.OnDiskSpace(DiskRoom.Short);
        cluster.Run(1000);
        Assert.Equal(ReplyStatus.DiskFull, refused.Status);
        Assert.All(cluster.Servers, static server => Assert.Equal(0, server.Replica!.State.Uploads.MemoryBytes));

        foreach (var server in cluster.Servers) server.Replica!.OnDiskSpace(DiskRoom.Enough);
        cluster.Run(1000);
        var accepted = cluster.Put(1, "long", Value);
        cluster.Run(5000);
        Assert.Equal("+OK\r\n", TextOf(accepted));
    }

    [Fact]
    public void Commands_beyond_the_memory_limit_get_an_error_that_names_it()
    {
        var cluster = TestCluster.Running(configure: static settings => settings with { CommandMemoryBytesMax = 8 * MiB });
        var tooLong = cluster.Put(0, "a", Value + Value);
        TestReply[] concurrent = [cluster.Put(1, "b", Value), cluster.Put(2, "c", Value)];
        cluster.Run(200);

        Assert.Equal($"-{LargeCommandBudget.MemoryError}\r\n", TextOf(tooLong));
        Assert.Equal(["+OK\r\n", $"-{UploadChunk.MemoryError}\r\n"], concurrent.Select(TextOf).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Memory_limit_falls_as_the_data_fills_the_heap_of_any_server()
    {
        var cluster = TestCluster.Running(configure: static settings => settings with
        {
            Heap = settings.Self.Ordinal == 2 ? new HeapTable(110 * MiB, maxMemory: 0) : new HeapTable(),
        });
        var value = new string('v', 20 * MiB);
        string Put(string key)
        {
            var reply = cluster.Put(0, key, value);
            cluster.Run(3_000);
            return TextOf(reply);
        }

        Assert.Equal("+OK\r\n", Put("a"));
        Assert.Equal($"-{MemoryErrors.Command}\r\n", Put("b"));
        cluster.Put(0, "a", "short");
        cluster.Run(200);
        Assert.Equal("+OK\r\n", Put("b"));
    }

    [Fact]
    public void An_invalid_uploaded_command_is_not_executed()
    {
        var cluster = TestCluster.Running();
        TestReply[] replies =
        [
            cluster.Submit(1, static writer => writer.Add("SET", "key", Value, "NO-SUCH-OPTION")),
            cluster.Submit(1, static writer => writer.Add("SET", Value)),
            cluster.Submit(1, static writer => UploadChunk.Write(writer, 1, 2 * MiB, 8 * MiB, 0, new byte[2 * MiB])),
        ];
        cluster.Run(500);

        Assert.All(replies, static reply => Assert.Equal(ReplyStatus.TryAgain, reply.Status));
        Assert.Equal(0, cluster.Servers[0].Replica!.State.Count);
    }

    [Fact]
    public void Only_the_keys_of_the_command_are_unreadable_while_it_is_executed()
    {
        var cluster = TestCluster.Running();
        cluster.Servers[2].HoldsLargeWork = true;
        cluster.Put(1, "long", Value);
        cluster.Run(200);

        Assert.Equal((null, "(none)"), (cluster.LocalGet(2, "long"), cluster.LocalGet(2, "other")));
    }

    [Theory]
    [InlineData(256, ":0\r\n")]
    [InlineData(64, $"-{LargeCommandBudget.MemoryError}\r\n")]
    public void A_string_that_grows_beyond_one_entry_needs_command_memory(int memoryMiB, string expected)
    {
        var cluster = TestCluster.Running(1, settings => settings with { CommandMemoryBytesMax = memoryMiB * MiB });
        var reply = cluster.Submit(0, static writer =>
        {
            writer.Begin(OperationTable.Named("setbit"), 3, Limits.UploadedValueBytesMax);
            writer.Add("bits"u8);
            writer.Add(8L * 65 * MiB);
            writer.Add(1);
        });
        cluster.Run(200);

        Assert.Equal(expected, TextOf(reply));
    }

    [Fact]
    public void The_change_stream_shows_uploaded_commands_or_reports_that_they_are_gone()
    {
        var cluster = TestCluster.Running();
        cluster.Put(1, "first", Value);
        cluster.Submit(1, static writer => writer.Add("SET", "first", Value, "NX"));
        cluster.Submit(1, static writer =>
        {
            var queued = new OperationWriter();
            queued.Add("DEL", "absent");
            queued.Add("SET", "second", Value);
            queued.Add("INCR", "third");
            Transaction.Begin(writer, queued, watched: 0);
        });
        cluster.Run(500);
        cluster.Put(1, "fourth", "v");
        cluster.Run(100);
        var (state, entries) = (cluster.Servers[2].Replica!.State, cluster.Servers[2].Storage.Entries);

        var changes = new List<string>();
        for (var after = "0"; ReadChanges(new ListLog(entries), after) is { Items: [var change] }; after = "(" + change.Items[0].Text)
            changes.Add(change.Items[1].Items[^1].Text.Replace(Value, "#", StringComparison.Ordinal).ReplaceLineEndings(" "));
        Assert.Equal(
            [$"*3 $3 SET $5 first ${Value.Length} # ", $"*3 $3 SET $6 second ${Value.Length} # ", "*2 $4 INCR $5 third ",
                "*3 $3 SET $6 fourth $1 v "],
            changes);

        var withoutFirstChunk = entries.SkipWhile(static entry => entry.Payload.Length < MiB).Skip(1).ToList();
        Assert.StartsWith("GONE", ReadChanges(new ListLog(withoutFirstChunk), "0").Text, StringComparison.Ordinal);

        RespValue ReadChanges(ListLog log, string after) => log.ReadChanges(state, $"XRANGE akkakv:changes {after} + COUNT 1");
    }

    private static (TestCluster Cluster, TestReply Reply) HalfUploaded()
    {
        var cluster = TestCluster.Running();
        cluster.Latency = TimeSpan.FromMilliseconds(2);
        var reply = cluster.Put(1, "long", Value);
        while (cluster.Servers[2].Replica!.State.Uploads.ToImages() is not [{ Received: >= 2 * MiB }]) cluster.Run(1);
        return (cluster, reply);
    }

    private static string TextOf(TestReply reply) => System.Text.Encoding.ASCII.GetString(reply.Reply!.Value.Results.Span);
}
