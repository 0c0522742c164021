using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>Scenarios in which the cluster is a full cache (rule R23).</summary>
internal static class CacheScenarios
{
    private const int Max = 500_000;
    private const int Sessions = 30;

    public static Plan Plan { get; } = Plan.ForScenario(3) with
    {
        EvictionPolicy = EvictionPolicy.VolatileLru,
        MemoryBytesMax = Max,
        EvictionLagBytes = 20_000,
        SegmentBytes = 1024 * 1024,
    };

    /// <summary>Clients of all servers write as fast as they can, while the proposals to evict are slow.</summary>
    public static void WritersOutpaceEviction(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.Filter = static sent => sent.Message is Message.Forward { SkipDeduplication: true } ? Delivery.Held : Delivery.Normal;
        var writers = Enumerable.Range(0, 3).Select(ordinal => new Writer(driver.Servers[ordinal], $"page{ordinal}", 70, 4_000)).ToList();
        for (var turn = 0; writers.Exists(static writer => !writer.IsDone); turn++)
        {
            driver.Run(20);
            driver.Release(static _ => true);
            if (turn > 1_000) throw new ScenarioFailedException("the writers make no progress");
            RequireExcessAtMost(driver, 100_000);
        }

        driver.Finish();
    }

    /// <summary>
    /// Many clients of all servers send short commands that each create a long value, also after a restart from a snapshot.
    /// </summary>
    public static void ShortCommandsCreateLongValues(ScenarioDriver driver)
    {
        const int valueBytes = 40_000;
        driver.Begin(0);
        driver.Execute(0, "CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
        Burst("before");
        driver.RestartFromSnapshot(2, leader: 0);
        Burst("after");
        driver.Finish();

        void Burst(string prefix)
        {
            var writers = Enumerable.Range(0, 30)
                .Select(i => new Writer(driver.Servers[i % 3], keys: 2, key => ["SETRANGE", $"{prefix}:{i}:{key}", $"{valueBytes}", "x"]))
                .ToList();
            driver.RunUntil(
                () =>
                {
                    RequireExcessAtMost(driver, Plan.EvictionLagBytes + (2 * valueBytes));
                    return writers.TrueForAll(static writer => writer.IsDone);
                },
                "all values are written");
        }
    }

    /// <summary>
    /// Each write of a client at the leader's server takes all room that eviction has made, while a follower has one write.
    /// </summary>
    public static void LeadersClientUsesAllRoom(ScenarioDriver driver)
    {
        const int keys = 100, overtakenMax = 4;
        driver.Begin(0);
        driver.Execute(0, "CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
        driver.Execute(1, "DEL", "none");
        var greedy = Enumerable.Range(0, 2)
            .Select(i => new Writer(driver.Servers[0], keys, key => ["SETRANGE", $"long:{i}:{key}", "100000", "x"])).ToList();
        for (var left = 2 * (keys - 10); left > 20; left -= 20)
        {
            driver.RunUntil(() => Left() <= left, "the leader's clients write");
            var (before, writer) = (Left(), new Writer(driver.Servers[1], keys: 1, static _ => ["SET", "short", "1"]));
            driver.RunUntil(() => writer.IsDone || before - Left() > overtakenMax, "the follower's client writes");
            if (!writer.IsDone) throw new SafetyViolationException($"R23: a write of server 1 was overtaken {before - Left()} times");
        }

        driver.RunUntil(() => Left() == 0, "the leader's clients are done");
        driver.Finish();

        int Left() => greedy.Sum(static writer => writer.Left);
    }

    /// <summary>Writes wait for a delayed eviction, and the clients of every other one disconnect.</summary>
    public static void WaitingClientsDisconnect(ScenarioDriver driver)
    {
        driver.Begin(0);
        driver.Execute(0, "CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
        driver.Execute(1, "SETRANGE", "first", $"{Max * 2 / 3}", "x");
        driver.Run(500);
        driver.Filter = static sent => sent.Message is Message.Forward { SkipDeduplication: true } ? Delivery.Held : Delivery.Normal;
        driver.Execute(1, "SETRANGE", "second", $"{Max * 2 / 3}", "x");
        var writers = Enumerable.Range(0, 10)
            .Select(i => new Writer(driver.Servers[1], $"page{i}", keys: 1, valueBytes: 10) { IsWithdrawn = i % 2 == 0 }).ToList();
        driver.Run(500);

        driver.Filter = static _ => Delivery.Normal;
        driver.Release(static _ => true);
        driver.RunUntil(() => writers.TrueForAll(static writer => writer.IsDone), "all writes are answered");
        for (var i = 0; i < writers.Count; i += 2)
        {
            if (driver.Servers[1].Replica!.State.Find(System.Text.Encoding.ASCII.GetBytes($"page{i}:0")) is not null)
                throw new SafetyViolationException($"R27: a withdrawn write of page {i} was executed");
        }

        driver.Finish();
    }

    /// <summary>Sessions are read only at a follower while pages pass through the cache. Then the third server leads.</summary>
    public static void SessionsAreReadAtAFollower(ScenarioDriver driver)
    {
        driver.Begin(0);
        Write("session", Sessions, 200);
        driver.Run(100);
        for (var turn = 0; turn < 12; turn++)
        {
            var state = driver.Servers[1].Replica!.State;
            for (var i = 0; i < Sessions; i++)
            {
                var session = state.Find(System.Text.Encoding.ASCII.GetBytes($"session:{i}"))
                    ?? throw new SafetyViolationException($"R23: session {i} was evicted although it is in constant use");
                state.Reads.Record(session, database: 0, state.UsageClock, random: 1);
            }

            driver.Run(120);
            if (turn == 9)
            {
                driver.Servers[0].StopLeader(cleanly: true);
                driver.Lead(2);
            }

            Write($"page{turn}", 25, 2_000);
        }

        driver.Finish();

        void Write(string prefix, int keys, int bytes)
        {
            var writer = new Writer(driver.Servers[0], prefix, keys, bytes);
            driver.RunUntil(() => writer.IsDone, $"the keys of {prefix} are written");
        }
    }

    private static void RequireExcessAtMost(ScenarioDriver driver, long excess)
    {
        if (driver.Servers[0].Replica!.State.MemoryBytes is var bytes && bytes > Max + excess)
            throw new SafetyViolationException($"R23: the data has {bytes} bytes, and the limit is {Max}");
    }

    /// <summary>A client that writes keys, one at a time. Every write must succeed, unless it is withdrawn.</summary>
    private sealed class Writer : IClientReplySink
    {
        private readonly SimulatedServer _server;
        private readonly Func<int, string[]> _commandFor;

        /// <summary>Creates a client whose keys have an expiry.</summary>
        public Writer(SimulatedServer server, string prefix, int keys, int valueBytes)
            : this(server, keys, key => ["SET", $"{prefix}:{key}", new string('x', valueBytes), "EX", "3600"])
        {
        }

        public Writer(SimulatedServer server, int keys, Func<int, string[]> commandFor)
        {
            (_server, Left, _commandFor) = (server, keys, commandFor);
            Send();
        }

        public int Left { get; private set; }

        public bool IsDone => Left == 0;

        public bool IsWithdrawn { get; init; }

        public void OnReply(ClientReply reply)
        {
            if (!IsWithdrawn && (reply.Status != ReplyStatus.Committed || reply.Results.Span is [] or [(byte)'-', ..]))
                throw new SafetyViolationException($"R23: a write to a cache fails, with the status {reply.Status}");
            if (--Left > 0) Send();
        }

        private void Send()
        {
            var command = new OperationWriter();
            command.Add(_commandFor(Left - 1));
            var (replica, request) = (_server.Replica!, new ClientRequest(command.Take(), 1, this));
            _server.PostToReplica(() => replica.Submit(request));
        }
    }
}
