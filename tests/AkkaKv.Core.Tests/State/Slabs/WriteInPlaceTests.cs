using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

public sealed class WriteInPlaceTests
{
    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);

    private BlockAddress Address => _log.State.Peek("k"u8)!.Location.Address;

    [Theory]
    [InlineData("SET k old", "SET k new", true)]
    [InlineData("SET k old EX 10", "SET k new EX 20", true)]
    [InlineData("SET k 1", "INCR k", true)]
    [InlineData("HSET k f old;EXPIRE k 10", "EXPIRE k 20", true)]
    [InlineData("ZADD k 1 a;EXPIRE k 10", "EXPIRE k 20", true)]
    [InlineData("SET k old", "SET k a-value-of-another-class", false)]
    [InlineData("SET k a-longer-string", "SET k new EX 10", false)]
    [InlineData("HSET k f old", "HSET k f new", false)]
    [InlineData("RPUSH k a", "SET k new", false)]
    [InlineData("HSET k f old;HSET other f new", "COPY other k REPLACE", false)]
    [InlineData("FT.CREATE i SCHEMA f TAG;HSET k f old;EXPIRE k 10", "EXPIRE k 20", false)]
    public void Record_keeps_its_block_only_if_no_reader_can_be_harmed(string setup, string write, bool keepsBlock)
    {
        foreach (var command in setup.Split(';')) _log.Do(command.Split(' '));
        var (address, version) = (Address, _log.State.Peek("k"u8)!.Version);

        _log.Do(write.Split(' '));

        Assert.True(_log.State.Peek("k"u8)!.Version > version);
        Assert.Equal(keepsBlock, Address == address);
    }

    [Fact]
    public void View_gets_the_version_before_a_write_in_place()
    {
        _log.Do("SET", "k", "old", "PX", "10");
        using var view = _log.State.OpenView();
        var address = Address;

        _log.Do("SET", "k", "new", "PX", "20");

        Assert.Equal(address, Address);
        Assert.True(view.TryNext(out var items));
        Assert.Equal(("old", _log.Timestamp + 10), (TestLog.Text(items.Span[0].Value), items.Span[0].ExpireAt));
    }

    [Fact]
    public void Script_that_is_rolled_back_leaves_the_record_as_it_was()
    {
        _log.Do("SET", "k", "old");

        _log.Do("EVAL", "redis.call('set', KEYS[1], 'one') redis.call('set', KEYS[1], 'two') return string.rep('x', 1e9)", "1", "k");

        Assert.Equal("old", _log.Get("k"));
    }

    /// <summary>The limit on a separate value depends on the number of fields, which the write also changes in the old item.</summary>
    [Fact]
    public void Large_hash_that_stops_being_a_document_is_counted_as_after_a_restart()
    {
        for (var i = 0; i < DataFileFormat.DocumentFieldsMax; i++) _log.Do("HSET", "k", $"{i}", new string('v', i < 4 ? 300_000 : 1));
        Assert.True(_log.State.Tiers.OffloadableBytes > DataFileFormat.CollectionBytesMax);

        foreach (var field in Enumerable.Range(1_000, 20))
        {
            foreach (var command in new string[][] { ["HSET", "k", $"{field}", "v"], ["HDEL", "k", $"{field}"] })
            {
                _log.Do(command);
                Assert.Equal(_log.Copy().State.Tiers.OffloadableBytes, _log.State.Tiers.OffloadableBytes);
            }
        }
    }
}
