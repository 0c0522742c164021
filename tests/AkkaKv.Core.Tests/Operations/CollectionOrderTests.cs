using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Core.Tests.Replication;
using AkkaKv.Core.Tests.Sharding;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests the order of small hashes and sets, and the two forms of a <see cref="NameMap"/>.</summary>
[Trait("Speed", "Slow")]
public sealed class CollectionOrderTests
{
    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.V6);

    [Theory]
    [InlineData("""
        HSET h id 1 name 2 email 3 name 4 = 3
        HSETNX h city 5 = 1
        HINCRBY h zip 6 = 6
        HINCRBYFLOAT h id 0.5 = "1.5"
        HSETEX h PX 100 FIELDS 2 phone 7 email 8 = 1
        HGETALL h = [id, 1.5, name, 4, email, 8, city, 5, zip, 6, phone, 7]
        HGETDEL h FIELDS 2 name id = [4, 1.5]
        HMSET h id 9 = OK
        HKEYS h = [email, city, zip, phone, id]
        HVALS h = [8, 5, 6, 7, 9]
        HRANDFIELD h 5 = [email, city, zip, phone, id]
        HSCAN h 12345 MATCH *i* COUNT 1 NOVALUES = [0, [email, city, zip, id]]
        EVAL return(redis.call('hvals','h')) 0 = [8, 5, 6, 7, 9]
        """)]
    [InlineData("""
        SADD a 30 4 100 -12 7 = 5
        SADD b 7 1 30 = 3
        SMEMBERS a = [-12, 4, 7, 30, 100]
        SSCAN a 0 COUNT 1 = [0, [-12, 4, 7, 30, 100]]
        SORT a BY nosort DESC LIMIT 1 2 = [4, 7]
        SRANDMEMBER b 3 = [1, 7, 30]
        SUNION a b = [-12, 1, 4, 7, 30, 100]
        SINTER a b = [7, 30]
        SDIFF a b = [-12, 4, 100]
        SADD a 07 0 = 2
        SMEMBERS a = [-12, 4, 7, 30, 100, 07, 0]
        SPOP b 3 = [1, 7, 30]
        """)]
    [InlineData("""
        SADD a z y x w = 4
        SADD b q x y r s = 5
        SINTER b a = [y, x]
        SUNIONSTORE c a b = 7
        SMEMBERS c = [z, y, x, w, q, r, s]
        SDIFFSTORE c b a = 3
        SMOVE a c z = 1
        SMEMBERS c = [q, r, s, z]
        ZADD scores 5 x 5 q 5 other = 3
        ZINTER 3 b scores a WITHSCORES = [[x, 7]]
        ZUNIONSTORE all 2 a scores = 5
        ZSCORE all w = 1
        """)]
    public void Small_collections_are_listed_as_in_Redis(string transcript) => Transcript.Verify(_log, transcript);

    [Theory]
    [InlineData("HSET", 512, "v")]
    [InlineData("SADD", 128, null)]
    public void The_longest_elements_keep_their_order_up_to_the_threshold(string command, int countMax, string? value)
    {
        var names = Enumerable.Range(0, countMax + 1).Select(static i => $"{i}".PadLeft(64, 'n')).ToList();
        string[] Put(string name) => value is null ? [command, "k", name] : [command, "k", name, value.PadLeft(64, 'v')];
        foreach (var name in names[..^1].Append(names[3])) _log.Do(Put(name));
        StateCopies.AssertBackupRestores(_log);

        Assert.Equal(names[..^1], Listed(_log, value is null ? "SMEMBERS" : "HKEYS"));

        _log.Do(Put(names[^1]));

        Assert.False(MapIn(_log).IsSequenced);
        Assert.All(names, name => Assert.True(MapIn(_log).Has(TestLog.Bytes(name))));
    }

    [Fact]
    public void Sequence_numbers_are_renewed_when_they_run_out()
    {
        var hash = default(HashValue).Put("first"u8, [], keepsOrder: true);
        for (var i = 0; i < 140_000; i++)
        {
            hash = hash.Put(TestLog.Bytes($"{i}"), [], keepsOrder: true);
            if (i >= 2) hash = hash.Remove(TestLog.Bytes($"{i - 2}"));
            Assert.True(hash.Fields.IsSequenced && NameTree.At(hash.Elements.At(hash.Count - 1)).SequenceEqual(TestLog.Bytes($"{i}")));
        }

        Assert.Equal((3, "first"), (hash.Count, TestLog.Text(NameTree.At(hash.Elements.First))));
    }

    [Fact]
    public void Older_levels_hash_everything_and_their_hashes_keep_that_order()
    {
        var log = TestLog.AtLevel(FeatureLevel.V5);
        Transcript.Verify(log, """
            HSET k id 1 name 2 email 3 city 4 = 4
            SADD ids 5 3 9 1 20 100 42 = 7
            SMEMBERS ids = [1, 100, 3, 5, 9, 42, 20]
            """);
        var before = Listed(log, "HKEYS");
        Assert.False(MapIn(log).IsSequenced);

        log.RaiseTo(FeatureLevel.V6);
        Transcript.Verify(log, "HSET k name 5 zip 6 = 1\nSMEMBERS ids = [1, 3, 5, 9, 20, 42, 100]");

        Assert.Equal(before, Listed(log, "HKEYS").Where(static name => name != "zip"));
    }

    /// <summary>One in 65,536 names has a hash that is also a sequence number.</summary>
    [Theory]
    [InlineData(FeatureLevel.V5, 1)]
    [InlineData(FeatureLevel.V6, 1)]
    [InlineData(FeatureLevel.V6, NameMap.SequencedBytesMax - 30)]
    public void A_hashed_value_that_looks_sequenced_stays_valid(int level, int valueBytes)
    {
        var low = Enumerable.Range(0, int.MaxValue).Select(static i => $"{i}")
            .First(static name => NameMap.HasSequenceNumber(NameTree.KeyOf(TestLog.Bytes(name), new byte[16])));
        var log = TestLog.AtLevel(FeatureLevel.V5);
        log.Do("HSET", "k", low, new string('v', valueBytes));
        Assert.True(MapIn(log).IsSequenced);
        if (level == FeatureLevel.V6) log.RaiseTo(level);

        string[] names = ["id", "name", "email", "city", "zip"];
        foreach (var name in names) log.Do("HSET", "k", name, "1");

        Assert.Equal(level == FeatureLevel.V6 && valueBytes == 1, MapIn(log).IsSequenced);
        Assert.All(names.Append(low), name => Assert.Equal("1", log.Do("HEXISTS", "k", name)));
        Assert.True(MapIn(log).IsValid(allowsSequenced: level == FeatureLevel.V6));
    }

    [Theory]
    [InlineData("HSET", "HDEL", "HSCAN", "NOVALUES")]
    [InlineData("SADD", "SREM", "SSCAN")]
    public void A_scan_returns_the_stable_elements_when_the_form_changes(string add, string remove, string scan, params string[] options)
    {
        var names = Enumerable.Range(0, 600).Select(static i => $"{i}").ToList();
        _log.Do([add, "k", .. add == "HSET" ? names.SelectMany(static name => new[] { name, "v" }) : names]);
        string[] Scan(string cursor) =>
            _log.Do([scan, "k", cursor, "COUNT", "50", .. options]).Split(['[', ']', ',', ' '], StringSplitOptions.RemoveEmptyEntries);
        var first = Scan("0");
        _log.Do([remove, "k", .. names[100..]]);
        _log.Do("RESTORE", "k", "0", _log.Do("DUMP", "k")[1..^1], "REPLACE");
        Assert.True(MapIn(_log).IsSequenced);

        var second = Scan(first[0]);

        Assert.Equal("0", second[0]);
        Assert.Empty(names[..100].Except([.. first[1..], .. second[1..]]));
    }

    [Fact]
    public void A_store_at_an_older_level_is_sent_the_hashed_form_and_refuses_the_other()
    {
        Transcript.Verify(_log, "HSET k id 1 name 2 email 3 = 3\nHPEXPIRE k 9000000 FIELDS 1 name = [1]");
        var old = TestLog.AtLevel(FeatureLevel.V5);
        Assert.EndsWith(ItemValidator.IsMalformed, TestRestore.Of(_log.State).RunOn(old), StringComparison.Ordinal);

        using var deployment = new TestDeployment(shards: 0);
        deployment.Add(_log);
        deployment.Add(old);
        deployment.RunUntil(() => deployment.Shard(0).Directory.Assignable.Count() == 2);
        deployment.Do<Core.Operations.Sharding.ShardMove>(0, "0-16383", 1);
        deployment.Settle();

        Transcript.Verify(old, "HMGET k id name email = [1, 2, 3]\nHPERSIST k FIELDS 1 name = [1]");
        Assert.False(MapIn(old).IsSequenced);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1024)]
    public void A_value_that_mixes_the_forms_is_neither_staged_nor_verified(int fragmentElements)
    {
        var mixed = new NameTree(default(HashValue).Put("id"u8, [], keepsOrder: true).Elements).Put("name"u8, []).Tree;
        _log.Do("HSET", "other", "f", "v");
        var header = new CollectionHeader(
            [.. "k"u8], new Core.RedisTypes.Hashes.HashType(), _log.State.AppliedIndex, Item.NoExpiry, Elements: 2, AuxiliaryCount: 0);
        Assert.True(_log.State.OpenForRestore(0).TryRestore(header, mixed, null));
        var restore = new TestRestore(1, ["REPLACE"], TestRestore.RecordsOf(_log.State, fragmentElements));
        var verifier = SnapshotReader.Verifying(StateDigest.Of(_log.State));

        Assert.EndsWith(ItemValidator.IsMalformed, restore.RunOn(TestLog.AtLevel(FeatureLevel.V6)), StringComparison.Ordinal);
        Assert.Throws<SnapshotDamagedException>(() =>
        {
            verifier.Append(TestStorage.Encode(_log.State));
            verifier.Complete();
        });
    }

    [Fact]
    public void A_sequenced_value_is_sent_whole_instead_of_patched()
    {
        _log.Do(["HSET", "k", .. Enumerable.Range(0, 600).Select(static i => $"{i}")]);
        var sent = _log.State.Find("k"u8)!.Pin();
        Transcript.Verify(_log, "HDEL k 0 = 1\nHSET k 0 1 = 1");

        Assert.Null(ItemDiff.Between(sent, _log.State.Find("k"u8)!.Pin()));
    }

    [Theory]
    [InlineData(FeatureLevel.V5, "[c, 5]")]
    [InlineData(FeatureLevel.V6, "[c, 5, b, 1, a, 1.5]")]
    public void An_increment_creates_an_expired_field_anew_from_level_6(int level, string fields)
    {
        var log = TestLog.AtLevel(level);
        Transcript.Verify(log, "HSET k a 5 b 5 c 5 = 3\nHPEXPIRE k 10 FIELDS 2 a b = [1, 1]");
        log.Timestamp += 10;

        Transcript.Verify(log, $"""
            HINCRBY k b 1 = 1
            HINCRBYFLOAT k a 1.5 = "1.5"
            HGETALL k = {fields}
            """);
    }

    private static NameMap MapIn(TestLog log) => new(((CollectionItem)log.State.Find("k"u8)!).Elements);

    private static string[] Listed(TestLog log, string command) => log.Do(command, "k")[1..^1].Split(", ");
}
