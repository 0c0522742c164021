using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Replication;

[Trait("Speed", "Slow")]
public sealed class ViewGuardTests
{
    /// <summary>The share of old versions in <see cref="_heap"/>.</summary>
    private const int ShareBytes = 1 << 20;

    private const int Keys = 600;
    private const long UploadDeadline = 1L << 50;

    private static readonly string Value = new('v', 4_000);

    private readonly HeapTable _heap = new(heapBytes: 12 << 20, maxMemory: 0);
    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);
    private readonly TestClock _clock = new();
    private readonly ViewGuard _guard;

    public ViewGuardTests()
    {
        _heap.Report(HeapShare.Data, _heap.Limit.DataBytes);
        _heap.Report(HeapShare.Clients, _heap.LimitOf(HeapShare.Clients));
        _guard = new ViewGuard(_heap, _clock);
        Assert.InRange(_heap.LimitOf(HeapShare.OldVersions), ShareBytes - 10, ShareBytes);
    }

    private long Used => _heap.UsedOf(HeapShare.OldVersions);

    [Theory]
    [InlineData(200, false)]
    [InlineData(300, true)]
    public void Backup_fails_when_its_copies_exceed_the_share(int written, bool fails)
    {
        SetKeys();
        using var view = _log.State.OpenView();

        SetKeys(written);

        Assert.Equal(fails, view.IsAbandoned);
        Assert.InRange(Used, fails ? 0 : written * Value.Length, fails ? 0 : ShareBytes);
        if (fails) Assert.Throws<InsufficientMemoryException>(() => view.TryNext(out _));
        view.Dispose();
        _guard.Check(_log.State);
        Assert.Equal(0, Used);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void One_deletion_of_many_records_copies_no_more_than_the_share_and_the_memory_of_a_command(bool isChecked)
    {
        SetKeys(2 * Keys);
        using var view = _log.State.OpenView();
        if (isChecked) _guard.Check(_log.State);
        else _guard.Collect(_log.State);

        _log.Do(["DEL", .. Enumerable.Range(0, 2 * Keys).Select(static key => $"k{key}")]);

        Assert.True(view.IsAbandoned);
    }

    [Fact]
    public void Backup_keeps_a_long_string_in_the_memory_of_clients_until_they_need_it()
    {
        _heap.Report(HeapShare.Clients, 0);
        Do("SETRANGE", "bitmap", $"{ShareBytes * 3 / 2}", "v");
        using var view = _log.State.OpenView();

        Do("SETBIT", "bitmap", "1", "1");
        Assert.False(view.IsAbandoned);

        _heap.Report(HeapShare.Clients, _heap.LimitOf(HeapShare.Clients));
        _guard.Check(_log.State);
        Assert.True(view.IsAbandoned);
    }

    [Fact]
    public void Applying_waits_for_all_of_a_snapshot_after_entries_have_abandoned_two()
    {
        Do("SETRANGE", "bitmap", $"{4 * ShareBytes}", "v");
        foreach (var expected in new[] { 0, 0, 2, 2 })
        {
            using var interrupted = OpenSnapshot();
            var waited = 0;
            for (; _guard.Check(_log.State); waited++) _clock.Now += ViewGuard.AwaitedTimeMax / 2;
            Do("SETBIT", "bitmap", "1", $"{_log.State.AppliedIndex.Value % 2}");
            Assert.Equal((expected, true), (waited, interrupted.IsAbandoned));
        }

        using var view = OpenSnapshot();
        for (var writer = new SnapshotWriter(view); _guard.Check(_log.State);) writer.WriteNext(Output());
        Assert.Equal((true, false), (view.IsClosed, view.IsAbandoned));

        using var next = OpenSnapshot();
        Assert.False(_guard.Check(_log.State));
    }

    [Fact]
    public void Flushed_data_counts()
    {
        SetKeys();
        using var view = _log.State.OpenView();

        Do("FLUSHALL");

        Assert.True(view.IsAbandoned);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_the_changed_pages_of_a_large_collection_count(bool isBeingRead)
    {
        SetFields();
        using var view = _log.State.OpenView();
        if (isBeingRead) Assert.True(view.TryNext(out _));

        SetFields(150);
        Assert.InRange(Used, 75 * Value.Length, ShareBytes);
        Assert.False(view.IsAbandoned);

        SetFields();
        Assert.True(view.IsAbandoned);
    }

    [Fact]
    public void Long_value_that_only_gets_an_expiry_does_not_count()
    {
        Do("SETRANGE", "long", $"{2 * ShareBytes}", "v");
        using var view = _log.State.OpenView();

        Do("EXPIRE", "long", "100");

        Assert.False(view.IsAbandoned);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Upload_counts_from_its_end_until_it_has_been_read(bool isFollowedByAnother)
    {
        OpenUpload(_log.State, id: 1, ShareBytes / 2);
        using var view = _log.State.OpenView();
        _guard.Check(_log.State);
        Assert.Equal(0, Used);

        _log.State.Uploads.Expire(UploadDeadline);
        if (isFollowedByAnother) OpenUpload(_log.State, id: 2, ShareBytes / 2);
        _guard.Check(_log.State);
        Assert.InRange(Used, ShareBytes / 2, ShareBytes);

        for (var (writer, i) = (new SnapshotWriter(view), 0); i < 10 && view.Uploads.Count > 0; i++) writer.WriteNext(Output());

        Assert.Equal(0, view.RetainedBytes);
    }

    /// <summary>The share no longer counts such a view, but a stalled client or the list of open views may still refer to it.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void View_that_has_ended_keeps_no_upload_or_result(bool isAbandoned)
    {
        OpenUpload(_log.State, id: 1, ShareBytes / 2);
        using var view = _log.State.OpenView();
        Assert.Equal((1, 1), (view.Uploads.Count, view.Sessions.Count));

        if (isAbandoned) view.Abandon("it keeps too much");
        else view.Dispose();

        Assert.Equal((0, 0), (view.Uploads.Count, view.Sessions.Count));
    }

    [Fact]
    public void Recorded_result_counts_once_it_is_discarded_although_the_session_has_recorded_another()
    {
        _log.Do("SET", "long", new string('v', ShareBytes / 4));
        _log.Do("GET", "long");
        using var view = _log.State.OpenView();
        _guard.Check(_log.State);
        Assert.Equal(0, Used);

        Do("GET", "long");

        Assert.InRange(Used, ShareBytes / 4, ShareBytes / 2);
    }

    [Theory]
    [InlineData("MGET")]
    [InlineData("HGETALL")]
    [InlineData("KEYS")]
    public void Slow_read_fails_with_an_error_and_releases_what_it_kept(string command)
    {
        SetKeys();
        SetFields();
        string[] request = command == "MGET" ? [command, .. Enumerable.Range(0, Keys).Select(static key => $"k{key}")]
            : [command, command == "KEYS" ? "*" : "hash"];
        var arguments = RandomCommands.ArgumentsOf(request);
        var operation = OperationTable.Find(arguments)!;
        using var readSet = ReadSet.Of(operation, arguments, _log.State);

        SetKeys();
        SetFields();
        using var reply = new ReplyWriter();

        Assert.Equal(ExceededLimit.None, operation.ReadPinned(arguments, readSet, reply, new ReadEnvironment(int.MaxValue)));
        Assert.StartsWith("-OOM the read was cancelled: the data changes", TestLog.Text(reply.Written.Span), StringComparison.Ordinal);
        Assert.Equal(0, Used);
    }

    [Fact]
    public void Applying_waits_until_the_own_snapshot_has_read_the_old_versions()
    {
        SetKeys();
        using var view = OpenSnapshot();
        SetKeys();
        Assert.True(_guard.Check(_log.State));

        for (var writer = new SnapshotWriter(view); _guard.Check(_log.State);)
            Assert.True(writer.WriteNext(Output()));

        Assert.False(view.IsAbandoned);
        Assert.InRange(Used, ShareBytes / 2, ShareBytes);
    }

    [Fact]
    public void Snapshot_that_does_not_catch_up_is_given_up_and_the_next_gets_more_time()
    {
        SetKeys();
        foreach (var periods in new[] { 1, 2, 4 })
        {
            using var view = OpenSnapshot();
            SetKeys();
            var waited = 0;
            for (; !view.IsAbandoned; waited++, _guard.Check(_log.State)) _clock.Now += ViewGuard.PatienceMin;

            Assert.Equal((periods, false), (waited, _guard.Check(_log.State)));
        }
    }

    [Fact]
    public void Snapshot_of_a_replaced_state_makes_room_at_once_for_the_state_that_is_being_loaded()
    {
        SetKeys();
        using var view = OpenSnapshot();
        _guard.Check(_log.State);

        _guard.Check(new KeyValueState(ClusterId.None) { IsMetadataOnly = true });

        Assert.True(view.IsAbandoned);
    }

    [Fact]
    public void Replica_applies_nothing_while_its_snapshot_keeps_too_much_and_then_continues()
    {
        var cluster = TestCluster.Running(servers: 1, static settings => settings with { Heap = new HeapTable(100 << 20, 4 << 20) });
        var (value, replica) = (new string('v', 100_000), cluster.Servers[0].Replica!);
        cluster.Put(0, "key", value);
        cluster.Run(100);
        OpenUpload(replica.State, id: 1, 30 << 20);
        using var view = replica.State.OpenView();
        view.IsOwnSnapshot = true;
        replica.State.Uploads.Expire(UploadDeadline);

        var reply = cluster.Put(0, "key", "new");
        cluster.Run(1_000);
        Assert.Null(reply.Status);

        view.ReleaseSessions();
        cluster.Run(10);
        Assert.Equal((ReplyStatus.Committed, false), (reply.Status, view.IsAbandoned));
    }

    private static ArrayBufferWriter<byte> Output() => new();

    private static void OpenUpload(KeyValueState state, long id, int length) =>
        Assert.True(state.Uploads.TryRestore(new Upload(default, Session: 1, id, new byte[length], Received: 10, UploadDeadline)));

    private PointInTimeView OpenSnapshot()
    {
        var view = _log.State.OpenView();
        view.IsOwnSnapshot = true;
        return view;
    }

    private void SetKeys(int count = Keys)
    {
        for (var key = 0; key < count; key++) Do("SET", $"k{key}", Value);
    }

    private void SetFields(int count = Keys)
    {
        for (var field = 0; field < count; field++) Do("HSET", "hash", $"f{field}", $"{_log.State.AppliedIndex}{Value}");
    }

    private void Do(params string[] command)
    {
        _log.Do(command);
        _guard.Check(_log.State);
    }
}
