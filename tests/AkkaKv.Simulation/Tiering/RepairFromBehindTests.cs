using System.Text;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.Scenarios;

namespace AkkaKv.Simulation.Tiering;

/// <summary>A server restarts with a damaged value, and only a server that is behind its snapshot answers (rule R38).</summary>
public sealed class RepairFromBehindTests
{
    private const int Damaged = 0, Leader = 1, Behind = 2;

    /// <summary>The key has the same version in both databases.</summary>
    private const string Script = "for db = 0, 1 do redis.call('SELECT', db) redis.call('SET', KEYS[1], string.rep(db, 1000)) end";

    private readonly ScenarioDriver _driver = new(Mutant.None, TieringScenarios.Plan with { MemoryBytesMax = 0, EntriesPerSnapshot = 3 });

    [Theory]
    [InlineData("SET other value", true, '0')]
    [InlineData("SWAPDB 1 2", true, '0')]
    [InlineData("SWAPDB 0 1", false, '1')]
    public void It_answers_unless_it_has_missed_a_replacement_of_the_database(string missed, bool answers, char digit)
    {
        foreach (var one in _driver.Servers) one.Tiering.FixedMode = TieringMode.DropsAll;
        var server = _driver.Servers[Damaged];
        _driver.Begin(Leader);
        _driver.RunUntil(() => server.Replica!.State.IsTiered, "the limits gain tiering");
        _driver.Execute(Leader, "EVAL", Script, "1", "page");
        _driver.Run(1_000);
        _driver.Filter = static envelope => envelope.Message switch
        {
            StoreMessage.RequestValue => envelope.IsTo(Behind) ? Delivery.Normal : Delivery.Lost,
            _ => envelope.IsTo(Behind) ? Delivery.Lost : Delivery.Normal,
        };
        _driver.Execute(Leader, missed.Split(' '));
        _driver.RestartFromSnapshot(Damaged, Leader);
        _driver.Run(1_000);

        var table = server.Replica!.State.TableOf(0)!;
        var stub = Assert.IsType<ColdItem>(table.FindStored("page"u8, table.Hash("page"u8)));
        server.Tiering.Damage(stub);
        server.Replica.State.Residency!.Values.Prefetch(stub);

        Assert.Equal(answers, _driver.TryRunUntil(() => server.Tiering.Repairs > 0, 5_000));
        _driver.Filter = static _ => Delivery.Normal;
        _driver.RunUntil(() => server.Tiering.Repairs > 0, "the value is repaired");
        Assert.Equal(new string(digit, 1000), Encoding.ASCII.GetString(server.Replica.State.Find("page"u8)!.Value));
        _driver.Finish();
    }
}
