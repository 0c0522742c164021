using System.Buffers;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.Scenarios;

namespace AkkaKv.Simulation.Tiering;

/// <summary>A restore during which a staged cold value is damaged on one of three servers (rules R26 and R38).</summary>
public sealed class StagedDamageTests
{
    private readonly ScenarioDriver _driver =
        new(Mutant.None, TieringScenarios.Plan with { MemoryBytesMax = 0, DamagesValues = true, EntriesPerSnapshot = 3 });

    private readonly ArrayBufferWriter<byte> _stream = new();

    [Theory]
    [InlineData("other", 0)]
    [InlineData("damaged", 1)]
    public void Restore_succeeds_and_the_state_is_replaced_only_if_a_later_chunk_changes_the_value(string changedKey, int replacedStates)
    {
        foreach (var one in _driver.Servers) one.Tiering.FixedMode = TieringMode.DropsAll;
        var server = _driver.Servers[1];
        _driver.Begin(2);
        _driver.RunUntil(() => server.Replica!.State.IsTiered, "the limits gain tiering");
        _driver.Execute(2, "STAGE", "BEGIN", "1", "REPLACE");
        StageAppend("damaged");
        var table = server.Replica!.State.Staging.Area!.Databases.Find(0)!.Table;
        var stub = Assert.IsType<ColdItem>(table.FindStored("damaged"u8, table.Hash("damaged"u8)));
        server.Tiering.Damage(stub);
        server.Replica.State.Residency!.Values.Files.MarkDamaged(stub.Address.File.Id);

        StageAppend(changedKey);
        _driver.RunUntil(() => server.Replica.DamagedValues + server.Tiering.UnreadableStates > 0, "the damage is found");
        _driver.Execute(2, "STAGE", "COMMIT", "1", $"{_stream.WrittenCount}", $"{Crc32C.Compute(_stream.WrittenSpan)}");

        _driver.RunUntil(() => server.Replica is { DamagedValues: 0, State.Staging.LastCommit.Id: 1 }, "the value is back", 30_000);
        Assert.Equal(replacedStates, server.Tiering.UnreadableStates);
        Assert.Equal(1000 * (1 + replacedStates), server.Replica.State.Find("damaged"u8)!.Value.Length);
        _driver.Finish();
    }

    private void StageAppend(string key)
    {
        var (offset, command) = (_stream.WrittenCount, new OwnedRequest("APPEND", Encoding.ASCII.GetBytes(key), new byte[1000]));
        new RecordWriter((record, _) => _stream.Write(record)).Write(database: 0, OperationTable.Named("append"), command.Arguments);
        _driver.Execute(2, "STAGE", "APPEND", "1", $"{offset}", Encoding.Latin1.GetString(_stream.WrittenSpan[offset..]));

        // Further entries cause a checkpoint.
        for (var i = 0; i < 2 * _driver.Cluster.Plan.EntriesPerSnapshot; i++) _driver.Execute(2, "STAGE", "RENEW", "1");
        _driver.Run(1_000);
    }
}
