using System.Net;
using AkkaKv.Core;
using Xunit.Abstractions;

namespace AkkaKv.Gateway.Tests.Memory;

/// <summary>
/// Compares the share for clients with the live heap, for every kind of <see cref="Holding"/>. The tests run alone, because they measure
/// the heap of the whole process.
/// </summary>
[CollectionDefinition(nameof(HoldingTests), DisableParallelization = true)]
[Collection(nameof(HoldingTests))]
public sealed class HoldingTests(ITestOutputHelper output)
{
    /// <summary>The heap may grow by this factor more than the share's use, and by <see cref="SlackBytes"/>.</summary>
    private const double Factor = 1.25;

    /// <summary>The pools of other threads, and what the runtime creates on first use.</summary>
    private const int SlackBytes = 1536 * 1024;

    private const int ManyClients = 32;
    private const int ShortNameBytes = 12;
    private const int LongNameBytes = 16_000;

    /// <summary>A limit that most kinds exceed twice over.</summary>
    private const int LowLimitBytes = Holding.TotalBytes / 2;

    /// <summary>The gateway of the previous test, whose threads take a moment to let go of it.</summary>
    private static readonly WeakReference Previous = new(null);

    /// <summary>One kind for each way in which the limit is enforced.</summary>
    private static readonly string[] LimitedKinds =
    [
        "connections", "half-sent values", "writes in flight", "queued commands", "watched keys that are absent", "blocked keys",
        "subscriptions", "unread messages", "tracked keys", "cursors", "slow log", "unread replies",
    ];

    public static TheoryData<string, int, int> Loads => Combine(
        Holding.All,
        LongRun.Cases([(1, ShortNameBytes), (ManyClients, LongNameBytes)], [(1, LongNameBytes), (ManyClients, ShortNameBytes)]));

    public static TheoryData<string, int, int> Overloads => Combine(
        Array.FindAll(Holding.All, static holding => LongRun.IsOn || LimitedKinds.Contains(holding.Name)),
        LongRun.Cases([(ManyClients, ShortNameBytes)], [(1, ShortNameBytes), (1, LongNameBytes), (ManyClients, LongNameBytes)]));

    [HeavyTheory]
    [MemberData(nameof(Loads))]
    public void What_clients_hold_is_counted_until_they_leave(string kind, int clients, int nameBytes) =>
        Check(Array.Find(Holding.All, holding => holding.Name == kind)!, clients, nameBytes, limitBytes: 1 << 30);

    [Theory]
    [MemberData(nameof(Overloads))]
    public void What_clients_hold_is_limited(string kind, int clients, int nameBytes) =>
        Check(Array.Find(Holding.All, holding => holding.Name == kind)!, clients, nameBytes, LowLimitBytes);

    private static TheoryData<string, int, int> Combine(Holding[] holdings, (int Clients, int NameBytes)[] shapes)
    {
        var data = new TheoryData<string, int, int>();
        foreach (var holding in holdings)
        {
            foreach (var (clients, nameBytes) in shapes.Select(shape => (holding.Clients ?? shape.Clients, shape.NameBytes)).Distinct())
                data.Add(holding.Name, clients, nameBytes);
        }

        return data;
    }

    /// <summary>Returns the live heap without the data, the replica's log, and the arrays that wait in pools.</summary>
    private static long MeasureHeap(GatewayFixture fixture, PoolDrainer pool)
    {
        lock (fixture.Replica.Entries)
            fixture.Replica.Entries.Clear();
        fixture.Replica.Broadcasts.Clear();
        pool.Drain();
        GC.Collect();
        return GC.GetTotalMemory(forceFullCollection: false) - fixture.Replica.State.MemoryBytes - BufferPool.Bytes;
    }

    /// <summary>Serves the clients until the gateway has nothing left to do, or waits for something that will not happen.</summary>
    private static void Settle(GatewayFixture fixture, HoldingClients clients)
    {
        var (statistics, memory) = (fixture.Context.Statistics, fixture.Context.ClientMemory);
        var (last, quietRounds) = (default((long, long, long, long)), 0);
        Assert.True(SpinWait.SpinUntil(
            () =>
            {
                var hasMoved = clients.Pump();
                var current = (statistics.BytesReceived, statistics.BytesSent, statistics.Commands, memory.Bytes);
                (last, quietRounds) = (current, hasMoved || current != last ? 0 : quietRounds + 1);
                Thread.Sleep(hasMoved ? 0 : 2);
                return quietRounds >= 8;
            },
            RawClient.Timeout));
    }

    /// <summary>The shared pool frees arrays of earlier tests at any time, which spoils a measurement. A fault spoils all.</summary>
    private void Check(Holding holding, int clientCount, int nameBytes, int limitBytes)
    {
        var problem = Measure(holding, clientCount, nameBytes, limitBytes, TimeSpan.FromSeconds(2));
        for (var attempt = 0; attempt < 2 && problem is not null; attempt++)
            problem = Measure(holding, clientCount, nameBytes, limitBytes, RawClient.Timeout / 3);
        Assert.True(problem is null, problem);
    }

    /// <summary>Returns null if the heap, the share's use and its limit agree within the timeout.</summary>
    private string? Measure(Holding holding, int clientCount, int nameBytes, int limitBytes, TimeSpan timeout)
    {
        using var fixture = new GatewayFixture(settings => settings with
        {
            ClientBytesMax = limitBytes,
            ValueBytesMax = 4 * Holding.TotalBytes,
            SentinelEndpoint = new IPEndPoint(IPAddress.Loopback, 0),
            StallTime = TimeSpan.FromHours(1),
            Threads = 1,
        });
        var (memory, heap) = (fixture.Context.ClientMemory, fixture.Context.Settings.Heap);
        fixture.Context.SlowLog.Threshold = Statistics.SlowLog.ThresholdOff;
        var pool = PoolDrainer.For(fixture);
        var load = new HoldingLoad(Client: 0, Holding.TotalBytes / clientCount, nameBytes);
        holding.Prepare?.Invoke(fixture, load);
        using var clients = new HoldingClients(
            Enumerable.Range(0, clientCount).Select(client => holding.Wire(load with { Client = client })), holding.Reads);
        Assert.True(SpinWait.SpinUntil(() => fixture.Context.Clients.Count == 0, RawClient.Timeout));
        SpinWait.SpinUntil(() => MeasureHeap(fixture, pool) > 0 && !Previous.IsAlive, TimeSpan.FromSeconds(5));
        Previous.Target = fixture.Context;
        var (heapAtStart, usedAtStart) = (MeasureHeap(fixture, pool), memory.Bytes);

        clients.Connect(holding.UsesSentinelPort ? fixture.Context.Sentinel!.Endpoint! : fixture.Endpoint);
        Settle(fixture, clients);
        if (holding.Follow is not null)
        {
            Assert.True(SpinWait.SpinUntil(() => IsServed(fixture, clientCount), RawClient.Timeout));
            holding.Follow(fixture, load with { Bytes = Holding.TotalBytes });
        }

        // A loaded machine may seem to have settled too early, so the figures only have to agree in the end.
        var (grown, used) = (0L, 0L);
        var agrees = SpinWait.SpinUntil(
            () =>
            {
                Settle(fixture, clients);
                fixture.Sweep();
                (grown, used) = (MeasureHeap(fixture, pool) - heapAtStart, heap.UsedOf(HeapShare.Clients) - usedAtStart);
                var isLoaded = holding.LeastBytes == 0
                    ? AreDone(fixture)
                    : limitBytes == LowLimitBytes || Math.Min(grown, used) >= holding.LeastBytes;
                return isLoaded && grown <= (Factor * used) + SlackBytes && used + usedAtStart <= limitBytes;
            },
            timeout);
        output.WriteLine($"The heap has grown by {grown / 1024} KiB, and the share's use by {used / 1024} KiB.");

        clients.Dispose();
        fixture.Replica.Gate.Set();
        var isFreed = SpinWait.SpinUntil(
            () =>
            {
                holding.Clear?.Invoke(fixture);
                fixture.Sweep();
                return fixture.Context.Clients.Count == 0 && memory.Bytes <= usedAtStart;
            },
            RawClient.Timeout);
        Assert.True(isFreed && memory.Bytes >= 0, $"The share's use is {memory.Bytes} bytes after the clients have left.");
        return agrees ? null : $"The heap has grown by {grown} bytes, and the share's use by {used}, of at most {limitBytes}.";
    }

    private static bool AreDone(GatewayFixture fixture) =>
        fixture.Context.Clients.All.All(static client => client.Name == Holding.DoneName);

    /// <summary>Returns true if each client has got a reply, or waits for one.</summary>
    private static bool IsServed(GatewayFixture fixture, int clientCount) =>
        fixture.Context.Clients.All.Count(static client => client.LastCommand is not null) >= clientCount;
}
