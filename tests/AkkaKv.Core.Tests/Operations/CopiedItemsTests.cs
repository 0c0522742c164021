using AkkaKv.Core.RedisTypes.Hashes;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

[Trait("Speed", "Slow")]
public sealed class CopiedItemsTests
{
    private const int Keys = 20_000;

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);

    [Theory]
    [InlineData("SINTERSTORE result")]
    [InlineData("ZINTERSTORE result 20001")]
    public void Copies_of_small_sets_count_as_memory_once_for_each_key(string command)
    {
        var names = Fill(static name => ["SADD", name, new string('m', 4_000)]);

        Assert.Equal(TestLog.TooLarge, _log.Do([.. command.Split(' '), "absent", .. names]));
        Assert.Equal("0", _log.Do([.. command.Split(' '), "absent", .. names.Select(_ => names[0])]));
    }

    [Fact]
    public void Sort_keeps_only_the_fields_that_order_it()
    {
        var names = Fill(static name => ["HSET", name, "weight", name[3..], "other", new string('v', 4_000)]);
        _log.Do(["LPUSH", "list", .. names]);

        Assert.Equal($"{Keys}", _log.Do("SORT", "list", "BY", "*->weight", "STORE", "result"));
        Assert.Equal("\"key1\"", _log.Do("LINDEX", "result", "1"));
    }

    /// <summary>The last weight is no number. That ends a sort which has had enough memory, before it is charged for comparing.</summary>
    [Fact]
    public void Copies_of_the_fields_that_order_a_sort_count_as_memory_once_for_each_key()
    {
        var names = Fill(static name => ["HSET", name, "weight", new string('0', 4_000)]);
        _log.Do("HSET", "last", "weight", "text");
        _log.Do(["RPUSH", "distinct", .. names, "last"]);
        _log.Do(["RPUSH", "same", .. names.Select(_ => names[0]), "last"]);

        Assert.Equal(TestLog.TooLarge, _log.Do("SORT", "distinct", "BY", "*->weight", "STORE", "result"));
        Assert.Contains("converted into double", _log.Do("SORT", "same", "BY", "*->weight", "STORE", "result"), StringComparison.Ordinal);
    }

    /// <summary>The charge is replicated, and releases up to 0.2.0 had no views.</summary>
    [Fact]
    public void Removing_a_small_collection_in_a_scope_has_the_same_charge_for_its_view_and_its_copy()
    {
        var databases = new Databases(TestLog.Cluster);
        var header = new CollectionHeader("k"u8.ToArray(), new HashType(), new LogIndex(1), Item.NoExpiry, 1, 0);
        databases.First.TryRestore(header, default(HashValue).Put("field"u8, new byte[1_000]).Elements, null);

        Assert.Equal(ChargeOf(ItemAccess.Open), ChargeOf(ItemAccess.View));

        long ChargeOf(ItemAccess access)
        {
            var scope = databases.BeginScope(Features.V6);
            databases.First.Remove(databases.First.LookupForWrite("k"u8, timestamp: 0, access).Item!);
            var charge = databases.UndoLog.AllocatedBytes;
            databases.EndScope(scope, rollsBack: true);
            return charge;
        }
    }

    private string[] Fill(Func<string, string[]> command)
    {
        string[] names = [.. Enumerable.Range(0, Keys).Select(static i => $"key{i}")];
        foreach (var name in names) _log.Do(command(name));
        return names;
    }
}
