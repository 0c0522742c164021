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
        OutpaceEviction(driver);
    }

    /// <summary>The same with a search index, so that short requests may pass large writes.</summary>
    public static void WritersOutpaceEvictionBesideAnIndex(ScenarioDriver driver)
    {
        driver.Begin(0);
        if (driver.Execute(0, "FT.CREATE", "pages", "SCHEMA", "title", "TEXT") != ReplyStatus.Committed)
            throw new ScenarioFailedException("the index is not created");
        OutpaceEviction(driver);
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

    private static void OutpaceEviction(ScenarioDriver driver)
    {
        driver.Filter = static sent => sent.Message is Message.Forward { SkipDeduplication: true } ? Delivery.Held : Delivery.Normal;
        var writers = Enumerable.Range(0, 3).Select(ordinal => new Writer(driver.Servers[ordinal], $"page{ordinal}", 70, 4_000)).ToList();
        for (var turn = 0; writers.Exists(static writer => !writer.IsDone); turn++)
        {
            driver.Run(20);
            driver.Release(static _ => true);
            if (turn > 1_000) throw new ScenarioFailedException("the writers make no progress");
            if (driver.Servers[0].Replica!.State.MemoryBytes is > Max + 100_000 and var bytes)
                throw new SafetyViolationException($"R23: the data has {bytes} bytes, and the limit is {Max}");
        }

        driver.Finish();
    }

    /// <summary>A client that writes keys with an expiry, one at a time. Every write must succeed.</summary>
    private sealed class Writer : IClientReplySink
    {
        private readonly SimulatedServer _server;
        private readonly string _prefix;
        private readonly string _value;
        private int _left;

        public Writer(SimulatedServer server, string prefix, int keys, int valueBytes)
        {
            (_server, _prefix, _left, _value) = (server, prefix, keys, new string('x', valueBytes));
            Send();
        }

        public bool IsDone => _left == 0;

        public void OnReply(ClientReply reply)
        {
            if (reply.Status != ReplyStatus.Committed) throw new SafetyViolationException($"R23: a write to a cache gets {reply.Status}");
            if (--_left > 0) Send();
        }

        private void Send()
        {
            var command = new OperationWriter();
            command.Add("SET", $"{_prefix}:{_left - 1}", _value, "EX", "3600");
            var (replica, request) = (_server.Replica!, new ClientRequest(command.Take(), 1, this));
            _server.PostToReplica(() => replica.Submit(request));
        }
    }
}
