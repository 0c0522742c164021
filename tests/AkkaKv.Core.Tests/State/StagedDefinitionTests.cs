using System.Buffers;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

/// <summary>What a restore does to functions and scripts, and what it accepts, from level 6 on (rule R26).</summary>
[Trait("Speed", "Slow")]
public sealed class StagedDefinitionTests
{
    private readonly TestLog _source = TestLog.AtLevel(FeatureLevel.V6);
    private readonly TestLog _store = TestLog.AtLevel(FeatureLevel.V6);

    [Theory]
    [InlineData]
    [InlineData("REPLACEKEYS")]
    public void Changes_during_a_restore_are_kept_beside_the_restored_code(params string[] mode)
    {
        Load(_source, "restored", "restored");
        Load(_source, "both", "from_backup");
        var restoredScript = _source.Do("SCRIPT", "LOAD", "return 5").Trim('"');
        Load(_store, "old", "old");
        Load(_store, "both", "from_store");
        var restore = Stage(mode);

        Load(_store, "new", "new");
        _store.Do("FUNCTION", "DELETE", "old");
        _store.Do("SCRIPT", "LIMIT", "LONG");
        var newScript = _store.Do("SCRIPT", "LOAD", "return 7").Trim('"');
        _store.Reload();

        Assert.Equal("0", _store.Do(restore.Commit));
        Assert.Equal(
            ["restored", "from_backup", "new"], new[] { "restored", "from_backup", "from_store", "old", "new" }.Where(Exists));
        Assert.Equal(("5", "7"), (_store.Do("EVALSHA", restoredScript, "0"), _store.Do("EVALSHA", newScript, "0")));
        Assert.Equal("\"long\"", _store.Do("SCRIPT", "LIMIT"));
    }

    [Fact]
    public void An_area_of_level_5_is_not_committed_at_level_6()
    {
        var (store, restore) = (TestLog.AtLevel(FeatureLevel.V5), new TestRestore(1, [], []));
        Load(store, "old", "old");
        store.Do(restore.Begin);

        store.RaiseTo(FeatureLevel.V6);
        store.Do("FUNCTION", "DELETE", "old");

        Assert.StartsWith("-ERR no such staging area", store.Do(restore.Commit), StringComparison.Ordinal);
        Assert.Equal("-ERR Function not found", store.Do("FCALL", "old", "0"));
    }

    [Fact]
    public void A_forced_restore_replaces_all_code()
    {
        Load(_source, "restored", "restored");
        _source.Do("SCRIPT", "LIMIT", "LONG");
        Load(_store, "old", "old");

        Assert.Equal("0", TestRestore.Of(_source.State).RunOn(_store));

        Assert.Equal(RandomHistory.CodeOf(_source.State), RandomHistory.CodeOf(_store.State));
        Assert.Null(_store.State.FindTable(SystemTables.LimitIsStaged));
    }

    [Fact]
    public void A_function_that_another_library_has_taken_fails_the_commit_until_that_is_deleted()
    {
        Load(_source, "restored", "shared");
        _source.Do("SET", "key", "1");
        var restore = Stage();
        Load(_store, "rival", "shared");
        var before = RandomHistory.CodeOf(_store.State);

        Assert.All([restore.Begin, restore.Commit], command => Assert.Equal(
            "-ERR the function 'shared' of the staged library 'restored' already exists in the library 'rival'; nothing was changed",
            _store.Do(command)));
        Assert.Equal((0, before), (_store.State.Count, RandomHistory.CodeOf(_store.State)));

        _store.Do("FUNCTION", "DELETE", "rival");
        Assert.Equal("1", _store.Do(restore.Commit));
    }

    [Fact]
    public void Many_scripts_are_merged_by_a_large_command()
    {
        for (var i = 0; i < 3000; i++) _source.Do("SCRIPT", "LOAD", $"return {i}");
        var restore = Stage();

        Assert.Equal(TestLog.TooLarge, _store.Do(restore.Commit));
        Assert.Equal(0, _store.State.ScriptsKept.Scripts);
        Assert.Equal("0", _store.RunEvenIfLarge(writer => writer.Add(restore.Commit)));
        Assert.Equal(3000, _store.State.ScriptsKept.Scripts);
    }

    [Fact]
    public void A_library_that_needed_a_large_command_to_load_is_restored()
    {
        var library = "#!lua name=slow\nfor i = 1, 2e7 do end redis.register_function('slow', function() return 1 end)";
        Assert.StartsWith("-ERR Error registering", _source.Do("FUNCTION", "LOAD", library), StringComparison.Ordinal);
        Assert.Equal("\"slow\"", _source.Run(writer =>
        {
            Core.Operations.Server.LargeCommand.Write(writer, TestLog.LargeLimits with { WorkBytes = 100 * TestLog.LargeLimits.WorkBytes });
            writer.Add("FUNCTION", "LOAD", library);
        }));

        Assert.Equal("0", TestRestore.Of(_source.State).RunOn(_store));

        Assert.Equal(RandomHistory.CodeOf(_source.State), RandomHistory.CodeOf(_store.State));
    }

    [Fact]
    public void No_staged_library_makes_a_command_throw()
    {
        Load(_source, "lib", "one");
        var records = TestRestore.RecordsOf(_source.State);
        var accepted = 0;
        for (var bit = 0; bit < 8 * records.Length; bit++)
        {
            byte[] damaged = [.. records];
            damaged[bit / 8] ^= (byte)(1 << (bit % 8));
            accepted += new TestRestore(1 + bit, [], damaged).RunOn(_store) == "0" ? 1 : 0;
            _store.Do("FCALL", "one", "0");
            _store.Do("FUNCTION", "DELETE", "lib");
            Assert.Equal("OK", _store.Do("FUNCTION", "FLUSH"));
        }

        Assert.InRange(accepted, 1, (8 * records.Length) - 1);
    }

    /// <summary>The first release had no change stream, so its data may hold a key of that name.</summary>
    [Theory]
    [InlineData(FeatureLevel.V5, "-ERR the staged data was dropped: key 'akkakv:changes' in database 0 is reserved for the change stream")]
    [InlineData(FeatureLevel.V6, "1")]
    public void A_key_with_the_name_of_the_change_stream_is_restored(int level, string reply)
    {
        var records = new ArrayBufferWriter<byte>();
        var item = new StringItem("akkakv:changes"u8, "1"u8, default, Item.NoExpiry);
        new RecordWriter((record, _) => records.Write(record)).Write(0, item);

        Assert.Equal(reply, new TestRestore(1, [], records.WrittenSpan.ToArray()).RunOn(TestLog.AtLevel(level)));
    }

    /// <summary>A script can give a hash a field and a value of 512 MiB each.</summary>
    [Theory]
    [InlineData(FeatureLevel.V5, "-ERR the staged data was dropped: a record of 1073741840 bytes is empty or too long")]
    [InlineData(FeatureLevel.V6, "4")]
    public void The_record_of_the_largest_element_may_begin(int level, string reply)
    {
        var (store, restore) = (TestLog.AtLevel(level), new TestRestore(1, [], BitConverter.GetBytes((1 << 30) + 16)));
        store.Do(restore.Begin);

        Assert.Equal(reply, store.Do(restore.Append(0, 4)));
    }

    private static void Load(TestLog log, string library, string function) => Assert.Equal(
        $"\"{library}\"",
        log.Do("FUNCTION", "LOAD", $"#!lua name={library}\nredis.register_function('{function}', function() return 1 end)"));

    private bool Exists(string function) => _store.Do("FCALL", function, "0") == "1";

    private TestRestore Stage(params string[] mode)
    {
        var restore = new TestRestore(1, mode, TestRestore.RecordsOf(_source.State));
        _store.Do(restore.Begin);
        Assert.Equal($"{restore.Records.Length}", _store.Do(restore.Append(0, restore.Records.Length)));
        return restore;
    }
}
