using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>
/// A single-threaded cluster whose clock, network and disks the test controls. After every delivery it checks that all servers have only
/// ever applied the same entry at each index.
/// </summary>
internal sealed class TestCluster
{
    private readonly Queue<(Instant Due, ReplicaId From, Outgoing Outgoing)> _wire = new();
    private readonly Dictionary<long, LogPosition> _applied = [];
    private readonly Func<ReplicationSettings, ReplicationSettings> _configure;
    private long _numbers;

    public TestCluster(int servers = 3, Func<ReplicationSettings, ReplicationSettings>? configure = null)
    {
        _configure = configure ?? (static settings => settings);
        Count = servers;
        Servers = new TestServer[servers];
        for (byte ordinal = 0; ordinal < servers; ordinal++)
            Servers[ordinal] = new TestServer(this, new ReplicaId(ordinal), new TestStorage(NewStoreId()));
    }

    public int Count { get; }

    public TestServer[] Servers { get; }

    public TestClock Clock { get; } = new();

    public StoreRules Rules { get; init; } = StoreRules.Default;

    /// <summary>Returns true for the messages to drop.</summary>
    public Func<ReplicaId, Outgoing, bool> Drops { get; set; } = static (_, _) => false;

    /// <summary>The delay of a message between two servers.</summary>
    public TimeSpan Latency { get; set; }

    /// <summary>When set, the source of random duplication and reordering of messages.</summary>
    public TestRandom? Chaos { get; set; }

    public static TestCluster Running(int servers = 3, Func<ReplicationSettings, ReplicationSettings>? configure = null)
    {
        var cluster = new TestCluster(servers, configure);
        foreach (var server in cluster.Servers) server.Start();
        cluster.Servers[0].Lead();
        cluster.Run(500);
        Assert.Equal(LeaderPhase.Leading, cluster.Servers[0].Leader!.Phase);
        return cluster;
    }

    /// <summary>Returns the commands of a release that supports a feature level.</summary>
    public static OperationSet SoftwareAt(int level) => new([.. OperationTable.All.Where(operation => operation.Level <= level)], level);

    public long NextNumber() => ++_numbers;

    public Guid NextGuid() => new((int)++_numbers, 1, 2, [3, 4, 5, 6, 7, 8, 9, 10]);

    public StoreId NewStoreId() => new(NextGuid());

    public ReplicationSettings Settings(ReplicaId self) =>
        _configure(new ReplicationSettings { Self = self, Roster = Roster.Configured(Count), Configuration = 42 });

    public void Post(ReplicaId from, Outgoing outgoing)
    {
        if (Drops(from, outgoing)) return;
        var due = from == outgoing.To ? Clock.Now : Clock.Now + Latency;
        _wire.Enqueue((due, from, outgoing));
        if (Chaos is not { } chaos || !chaos.OneIn(10)) return;
        outgoing.Message.Retain();
        _wire.Enqueue((due, from, outgoing));
    }

    /// <summary>Disconnects a server from all others.</summary>
    public void Isolate(int ordinal) => Drops = (from, outgoing) =>
        from != outgoing.To && (from.Ordinal == ordinal || outgoing.To.Ordinal == ordinal);

    public void Heal() => Drops = static (_, _) => false;

    /// <summary>Advances the clock, running all timers and deliveries that fall due.</summary>
    public void Run(int milliseconds)
    {
        var end = Clock.Now + TimeSpan.FromMilliseconds(milliseconds);
        Deliver();
        while (true)
        {
            var wakes = Servers.Where(static server => server.IsRunning).Select(static server => server.NextWake);
            var wake = wakes.Concat(_wire.Select(static sent => sent.Due)).Append(end).Min();
            if (wake >= end) break;
            Clock.Now = Instant.Max(Clock.Now + TimeSpan.FromMicroseconds(50), wake);
            foreach (var server in Servers) server.Tick();
            Deliver();
        }

        Clock.Now = Instant.Max(end, Clock.Now);
        foreach (var server in Servers) server.Tick();
        Deliver();
    }

    /// <summary>Delivers all due messages, and those that they cause, without advancing the clock.</summary>
    public void Deliver()
    {
        for (var rounds = 0; rounds < 10_000; rounds++)
        {
            foreach (var server in Servers) server.Flush();
            foreach (var server in Servers) server.Sync();
            if (!_wire.Any(sent => sent.Due <= Clock.Now)) return;
            for (var count = _wire.Count; count > 0; count--) DeliverOne();
            Check();
        }

        Assert.Fail("The servers are still exchanging messages after 10,000 rounds.");
    }

    public TestReply Submit(int ordinal, Action<OperationWriter> write)
    {
        var writer = new OperationWriter();
        write(writer);
        var count = writer.Count;
        var reply = new TestReply();
        Servers[ordinal].Replica!.Submit(new ClientRequest(writer.Take(), count, reply));
        return reply;
    }

    public TestReply Put(int ordinal, string key, string value) => Submit(ordinal, writer => writer.Set(Bytes(key), Bytes(value)));

    public TestRead Get(int ordinal, string key)
    {
        var read = new TestRead(key);
        Servers[ordinal].Replica!.Read(new ClientRead(ReadScope.Key, Bytes(key), read));
        return read;
    }

    /// <summary>Reads a key locally under the lease. Returns null if the server cannot serve the read.</summary>
    public string? LocalGet(int ordinal, string key)
    {
        string? text = null;
        return Servers[ordinal].Replica!.Reads.TryGet(Bytes(key), item => text = TestRead.TextOf(item)) ? text : null;
    }

    public static byte[] Bytes(string text) => System.Text.Encoding.UTF8.GetBytes(text);

    private void DeliverOne()
    {
        var (due, from, outgoing) = _wire.Dequeue();
        if (Clock.Now < due || (Chaos is { } chaos && chaos.OneIn(4)))
        {
            _wire.Enqueue((due, from, outgoing));
            return;
        }

        Servers[outgoing.To.Ordinal].Step(from, outgoing);
        Servers[outgoing.To.Ordinal].ProcessReady();
    }

    private void Check()
    {
        foreach (var server in Servers)
        {
            if (server.Replica?.State.Applied is not { } applied || applied == LogPosition.Start) continue;
            Assert.Equal(applied, _applied.GetValueOrDefault(applied.Index.Value, applied));
            _applied[applied.Index.Value] = applied;
        }
    }
}

internal sealed class TestClock : IClock
{
    public Instant Now { get; set; } = new(1_000_000_000);

    public long UnixMilliseconds => 1_700_000_000_000 + (Now.Nanoseconds / 1_000_000);
}

/// <summary>One server's clocks, whose wall clock may be skewed.</summary>
internal sealed class ServerClock(TestClock time) : IClock
{
    public TimeSpan Ahead { get; set; }

    public Instant Now => time.Now;

    public long UnixMilliseconds => time.UnixMilliseconds + (long)Ahead.TotalMilliseconds;
}

internal sealed class TestReply : IClientReplySink
{
    public ClientReply? Reply { get; private set; }

    public ReplyStatus? Status => Reply?.Status;

    public bool IsWithdrawn { get; set; }

    public Action? OnReplied { get; set; }

    /// <summary>The status, or <see cref="ReplyStatus.OutOfMemory"/> if the log has refused the command instead of its origin.</summary>
    public ReplyStatus? Outcome => Reply?.Results.Span.StartsWith("-OOM "u8) == true ? ReplyStatus.OutOfMemory : Status;

    public long Integer
    {
        get
        {
            new ReplyReader().Read(Reply!.Value.Results.Span, out var reply, out _);
            return reply!.Integer;
        }
    }

    public void OnReply(ClientReply reply)
    {
        Assert.Null(Reply);
        Reply = reply;
        OnReplied?.Invoke();
    }
}

internal sealed class TestRead(string key) : IClientReadSink
{
    public string? Value { get; private set; }

    public ReplyStatus? Refusal { get; private set; }

    public static string TextOf(Item? item) => item is null ? "(none)" : System.Text.Encoding.UTF8.GetString(item.Value);

    public void OnReadable(KeyValueState state)
    {
        Assert.Null(Value);
        Value = TextOf(state.Find(TestCluster.Bytes(key)));
    }

    public void OnRefused(ReplyStatus status) => Refusal = status;
}
