using AkkaKv.Core.Search;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

/// <summary>What a restore or an import does to search indexes (rule R26).</summary>
[Trait("Speed", "Slow")]
public sealed class StagedIndexTests
{
    private readonly TestLog _source = TestLog.AtLevel(FeatureLevel.V6);
    private readonly TestLog _store = TestLog.AtLevel(FeatureLevel.V6);

    [Theory]
    [InlineData("REPLACE", "both restored", "both restored renamed")]
    [InlineData("REPLACEKEYS", "both new old restored", "both kept new old restored renamed")]
    [InlineData("", "both new old restored", "both kept new old restored renamed")]
    public void Mode_decides_whether_the_indexes_of_the_store_stay(string mode, string indexes, string names)
    {
        Run(_source, "HSET doc t blue", "FT.CREATE restored SCHEMA t TAG", "FT.CREATE both SCHEMA t TAG", "FT.ALIASADD renamed restored");
        Run(_store, "FT.CREATE old SCHEMA t TAG", "FT.ALIASADD kept old", "FT.CREATE both PREFIX 1 other SCHEMA t TAG");
        Run(_store, "FT.CREATE renamed SCHEMA t TAG", "FT.ALIASADD orphan renamed");
        var restore = new TestRestore(1, mode == "" ? [] : [mode], TestRestore.RecordsOf(_source.State));
        _store.Do(restore.Begin);
        _store.Do(restore.Append(0, restore.Records.Length));
        Run(_store, "FT.CREATE new SCHEMA t TAG");
        _store.Reload();

        Assert.Equal("1", _store.Do(restore.Commit));

        Assert.Equal($"\"{indexes}\"", _store.Do("EVAL", "return table.concat(redis.call('FT._LIST'), ' ')", "0"));
        Assert.All(names.Split(' '), name => Assert.Equal("1", CountIn(name)));
        Assert.Equal(names.Split(' ').Length, TableOf(_store).Elements.Count);
    }

    [Theory]
    [InlineData("REPLACE")]
    [InlineData("REPLACEKEYS")]
    public void Commit_begins_a_build_of_every_index(string mode)
    {
        Run(_source, "FT.CREATE restored SCHEMA t TAG", $"SET large {new string('x', 100_000)}");
        Run(_store, "FT.CREATE own SCHEMA t TAG");

        Assert.Equal("1", new TestRestore(1, [mode], TestRestore.RecordsOf(_source.State)).RunOn(_store));

        Assert.Equal(mode == "REPLACE" ? 1 : 2, TableOf(_store).Elements.Count);
        for (var cursor = TableOf(_store).Elements.First; cursor.IsFound; cursor.MoveNext())
            Assert.Equal(_store.State.AppliedIndex, new IndexEntry(cursor.Value).BuildingSince);
    }

    [Theory]
    [InlineData("FT.DROPINDEX first DD", "FT.CREATE first PREFIX 1 a: SCHEMA n NUMERIC", "HSET a:new n 4")]
    [InlineData("FT.ALTER first SCHEMA ADD t TAG", "FT.ALIASADD name first", "FT.ALIASDEL name", "DEL a:1")]
    [InlineData("FT.CREATE second SCHEMA t TAG", "FT.ALIASUPDATE name second", "FT.DROPINDEX name")]
    [InlineData("SWAPDB 0 1", "HSET a:other n 1")]
    [InlineData("FLUSHALL", "FT.CREATE first SCHEMA n NUMERIC", "HSET c n 1")]
    public void Staged_commands_have_their_usual_effect_also_across_snapshots(params string[] commands)
    {
        Run(_source, "HSET a:1 n 1", "HSET a:2 n 2", "HSET a:invalid n text", "SET a:string 1", "HSET b:1 n 3");
        Run(_source, "FT.CREATE first PREFIX 1 a: SCHEMA n NUMERIC");
        var tail = commands.Select(static command => (0, command.Split(' ')));
        var restore = new TestRestore(1, [], TestRestore.RecordsOf(_source.State, tail: tail));
        var reloaded = _store.Copy();
        foreach (var store in new[] { _store, reloaded })
        {
            store.Do(restore.Begin);
            for (var offset = 0; offset < restore.Records.Length; offset += 16)
            {
                Assert.DoesNotContain("ERR", store.Do(restore.Append(offset, 16)), StringComparison.Ordinal);
                Assert.Null(store.State.Staging.Area!.Databases.First.Table.Observer);
                if (store == reloaded) store.Reload();
            }
        }

        Run(_source, commands);

        Assert.All([_store, reloaded], store => Assert.Equal($"{_source.State.Count}", store.Do(restore.Commit)));
        Assert.Equal(SnapshotTests.Describe(TableOf(_store)), SnapshotTests.Describe(TableOf(reloaded)));
        Assert.Equal(TableOf(_source).Elements.Count, TableOf(_store).Elements.Count);
        string[] describe = ["EVAL", "return {redis.call('FT.INFO', 'first'), redis.call('EXISTS', 'a:invalid', 'b:1')}", "0"];
        Assert.DoesNotContain("ERR", _source.Do(describe), StringComparison.Ordinal);
        Assert.All([_store, reloaded], store => Assert.Equal(_source.Do(describe), store.Do(describe)));
    }

    [Fact]
    public void Staged_script_cannot_query_an_index()
    {
        Run(_source, "FT.CREATE first SCHEMA n NUMERIC");
        var records = TestRestore.RecordsOf(_source.State, tail: [(0, ["EVAL", "return redis.call('FT.SEARCH', 'first', '*')", "0"])]);

        Assert.Contains("cannot be read during a restore", new TestRestore(1, [], records).RunOn(_store), StringComparison.Ordinal);
    }

    [Fact]
    public void Index_is_refused_below_level_6()
    {
        Run(_source, "FT.CREATE first SCHEMA n NUMERIC");

        Assert.Equal(
            "-ERR the staged data was dropped: record kind 6 is unknown",
            TestRestore.Of(_source.State).RunOn(TestLog.AtLevel(FeatureLevel.V5)));
    }

    [Fact]
    public void No_staged_definition_makes_a_command_throw()
    {
        Run(_source, "FT.CREATE i STOPWORDS 1 a SCHEMA t TEXT v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2", "FT.ALIASADD a i");
        var records = TestRestore.RecordsOf(_source.State);
        var accepted = 0;
        for (var bit = 0; bit < 8 * records.Length; bit++)
        {
            byte[] damaged = [.. records];
            damaged[bit / 8] ^= (byte)(1 << (bit % 8));
            if (new TestRestore(1 + bit, ["REPLACE"], damaged).RunOn(_store) != "0") continue;
            accepted++;
            Run(_store, "HSET doc t text v ab");
            CountIn("a");
        }

        Assert.InRange(accepted, 1, (8 * records.Length) - 1);
    }

    private static void Run(TestLog log, params string[] commands) =>
        Assert.All(commands, command => Assert.Matches("^(OK|\\d+)$", log.Do(command.Split(' '))));

    private static CollectionItem TableOf(TestLog log) => (CollectionItem)log.State.FindTable(IndexTable.Table)!;

    private string CountIn(string index) => _store.Do("EVAL", "return redis.call('FT.SEARCH', ARGV[1], '*')[1]", "0", index);
}
