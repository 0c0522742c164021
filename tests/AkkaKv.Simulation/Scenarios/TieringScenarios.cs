using System.Text;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Tiering;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>Scenarios with a cache that is larger than the memory of its servers (rule R38).</summary>
internal static class TieringScenarios
{
    private const int Keys = 80, ValueBytes = 10_000;

    public static Plan Plan { get; } = Plan.ForScenario(3) with
    {
        IsCurrentLevel = true,
        HasTiering = true,
        SegmentBytes = 1024 * 1024,
        MemoryBytesMax = Keys * ValueBytes / 2, // An empty table takes half of this.
        EvictionPolicy = EvictionPolicy.AllKeysLru,
    };

    /// <summary>Hashes with expiring fields, which cannot be cold, are newer than all other keys and exceed the memory.</summary>
    public static void ResidentValuesFillTheMemory(ScenarioDriver driver)
    {
        Fill(driver);
        for (var key = 0; key < Keys / 4; key++)
            driver.Execute(0, "HSETEX", $"hash{key}", "EX", "99999", "FIELDS", "1", "field", new string('v', ValueBytes));
        driver.Run(2_000);

        var state = driver.Servers[0].Replica!.State;
        if (state.EvictedCount == 0) throw new ScenarioFailedException("nothing was evicted");
        if (ServerTiering.StubsOf(state).Count(static stub => stub.Key.StartsWith("page"u8)) < Keys)
            throw new SafetyViolationException("R38: cold keys were evicted for resident values");
        driver.Finish();
    }

    /// <summary>An operator forgets the setting on one server. Later they delete most keys, and switch tiering off on purpose.</summary>
    public static void MemberReturnsWithoutTiering(ScenarioDriver driver)
    {
        Fill(driver);
        var (leader, member) = (driver.Servers[0].Replica!, driver.Servers[2]);

        Restart(TieringMode.Off);
        if (leader.State.EvictedCount > 0) throw new SafetyViolationException("R38: keys were evicted for a server without tiering");
        if (member.Replica is not null) throw new ScenarioFailedException("the server without tiering keeps running");

        driver.Execute(0, ["DEL", .. Enumerable.Range(5, Keys).Select(static key => $"page{key}")]);
        Restart(TieringMode.DropsAll);
        Restart(TieringMode.Off);
        driver.RunUntil(() => member.Replica is { Status.Ready: true, State.IsTiered: false }, "the limits lose tiering");
        driver.Finish();

        void Restart(TieringMode mode)
        {
            driver.Kill(2);
            member.Tiering.FixedMode = mode;
            member.Start();

            // The leader gets the server's limits before that server can learn of the store's, and exit.
            driver.Filter = static sent => sent.Message is StoreMessage.LimitMemory && sent.IsTo(2) ? Delivery.Lost : Delivery.Normal;
            driver.Run(500);
            driver.Filter = static _ => Delivery.Normal;
            driver.Run(1_500);
        }
    }

    /// <summary>One write, or three in a row, need three values of which each server cannot read one.</summary>
    public static void EachServerHasAnotherDamagedValue(ScenarioDriver driver, bool isOneWrite)
    {
        const string AppendToAll = "for _, key in ipairs(KEYS) do redis.call('APPEND', key, '!') end";
        Fill(driver);
        driver.Run(2_000);
        foreach (var (number, server) in driver.Servers.Index())
        {
            var stubs = ServerTiering.StubsOf(server.Replica!.State);
            server.Tiering.Damage(stubs.Single(stub => Encoding.ASCII.GetString(stub.Key) == $"page{number}"));
        }

        if (isOneWrite) driver.Execute(2, "EVAL", AppendToAll, "3", "page0", "page1", "page2");
        for (var key = 0; key < 3 && !isOneWrite; key++) driver.Execute(2, "APPEND", $"page{key}", "!");
        var last = driver.Servers[2].Replica!.State.LastLogIndex;
        if (!driver.TryRunUntil(() => Array.TrueForAll(driver.Servers, server => server.Replica!.State.AppliedIndex >= last), 30_000))
            throw new SafetyViolationException("R38: intact copies exist of all values, but the servers do not continue");
        driver.Finish();
    }

    /// <summary>The leader's server is down, and a write needs a value that one of the other two cannot read.</summary>
    public static void DamageWhileAServerIsDown(ScenarioDriver driver)
    {
        Fill(driver);
        driver.Run(2_000);
        var damaged = driver.Servers[1];
        damaged.Tiering.Damage(ServerTiering.StubsOf(damaged.Replica!.State).Single(static stub => stub.Key.SequenceEqual("page0"u8)));
        driver.Kill(0);
        driver.Lead(2);
        driver.RunUntil(() => driver.Servers[2].Replica!.Status is { Ready: true, Leader.Ordinal: 2 }, "server 3 leads");

        driver.Execute(2, "APPEND", "page0", "!");

        driver.RunUntil(() => damaged.Tiering.UnreadableStates == 1, "server 2 gives up its state");
        driver.RunUntil(() => damaged.Replica!.Status is { Ready: true, Divergence: Divergence.None }, "server 2 serves again");
        driver.Finish();
    }

    /// <summary>A key gets another expiry after its value has been found damaged, and before any request for it has arrived.</summary>
    public static void DamagedValueGetsAnotherExpiry(ScenarioDriver driver)
    {
        Fill(driver);
        driver.Run(2_000);
        var (server, replica) = (driver.Servers[1], driver.Servers[1].Replica!);
        var stub = ServerTiering.StubsOf(replica.State).Single(static stub => stub.Key.SequenceEqual("page0"u8));
        driver.Filter = static sent => sent.Message is StoreMessage.RequestValue ? Delivery.Lost : Delivery.Normal;
        server.Tiering.Damage(stub);
        replica.State.Residency!.Values.Prefetch(stub);
        driver.RunUntil(() => replica.DamagedValues == 1, "the damage is found");

        driver.Execute(1, "EXPIRE", "page0", "99999");
        driver.Filter = static _ => Delivery.Normal;

        driver.RunUntil(() => replica.DamagedValues == 0, "the value is repaired");
        if (server.Tiering.UnreadableStates > 0) throw new ScenarioFailedException("the state was given up");
        driver.Finish();
    }

    private static void Fill(ScenarioDriver driver)
    {
        foreach (var server in driver.Servers) server.Tiering.FixedMode = TieringMode.DropsAll;
        driver.Begin(0);
        driver.RunUntil(() => driver.Servers[0].Replica!.State.IsTiered, "the limits gain tiering");
        for (var key = 0; key < Keys; key++) driver.Execute(0, "SET", $"page{key}", $"{key}".PadLeft(ValueBytes));
    }
}
