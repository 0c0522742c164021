using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

/// <summary>Tests what a cache with tiering evicts when the data that cannot be cold reaches its limit (rules R23 and R38).</summary>
public sealed class AlwaysResidentEvictionTests
{
    private const int MemoryMax = 1_000_000, Keys = 1000;

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);
    private readonly KeyEvictor _evictor = new(seed: 1);
    private EvictionPolicy _policy = EvictionPolicy.AllKeysLru;
    private long _lowestMax;

    public AlwaysResidentEvictionTests() => Write("cold", Keys, length: 2000);

    private MemoryUse Use => new(_log.State, new MemoryLimits(
        ServerLimits.Of(MemoryMax, _lowestMax, new HeapLimit(MemoryMax, MemoryMax), 1L << 40), _policy, 0, 0, 0));

    [Theory]
    [InlineData(1, 800_000, 0)]
    [InlineData(3, 250_000, 1)]
    [InlineData(200, 5_000, 40)]
    public void Resident_values_displace_each_other_and_no_cold_key(int count, int length, int keptMin)
    {
        WriteResident(count, length);

        Assert.Equal((Keys, MemoryPressure.None), (CountOf("cold", Keys), Use.Pressure));
        Assert.InRange(CountOf("hash", count), keptMin, count - 1);
    }

    [Fact]
    public void Large_collections_count_twice_as_always_resident_unless_they_can_be_cold()
    {
        _lowestMax = MemoryMax / 3;
        for (var key = 0; key < 100; key++) _log.Do("HSET", $"document{key}", "field", new string('v', 10_000));
        Assert.Equal(MemoryMax * 3 / 4, Use.AlwaysResident.Max);

        WriteResident(count: 200, length: 5_000);

        Assert.InRange(Use.AlwaysResident.Bytes + _log.State.Tiers.AlwaysResidentCollectionBytes, MemoryMax * 0.95, MemoryMax);
        Assert.InRange(Use.AlwaysResident.Max, _lowestMax, MemoryMax * 0.72);
        Assert.Equal(Keys + 100, CountOf("cold", Keys) + CountOf("document", 100));
    }

    [Fact]
    public void Value_above_the_limit_evicts_no_other_key()
    {
        Write("short", 100, length: 10);
        WriteResident(count: 1, length: 800_000);

        Assert.Equal(Keys + 100, _log.State.Count);
    }

    [Fact]
    public void Each_kind_of_key_gets_half_of_the_room()
    {
        Write("short", 5 * Keys, length: 10);
        Write("cold", 5 * Keys, length: 2000);
        var cold = CountOf("cold", 5 * Keys);

        Assert.InRange(cold, _log.State.Count / 3, _log.State.Count * 2 / 3);
        Assert.InRange(Use.Excess, -MemoryMax / 100, 0);
    }

    [Fact]
    public void Unapplied_entries_evict_nothing()
    {
        Evict(loggedBytes: MemoryMax);

        Assert.Equal(Keys, _log.State.Count);
    }

    [Fact]
    public void Store_is_full_and_evicts_nothing_if_keys_without_expiry_fill_the_memory()
    {
        _policy = EvictionPolicy.VolatileLru;
        _log.Do("SETRANGE", "persistent", $"{MemoryMax}", "x");
        Assert.True(Use.Evicts);

        WriteResident(count: 1, length: 800_000);

        Assert.Equal((Keys, MemoryPressure.Full), (CountOf("cold", Keys), Use.Pressure));
    }

    [Fact]
    public void Cold_keys_keep_their_half_although_they_expire_first()
    {
        _policy = EvictionPolicy.VolatileTtl;

        Write("short", 5 * Keys, length: 100);

        Assert.InRange(_log.State.EvictedCount, 1, 5 * Keys);
        Assert.Equal(Keys, CountOf("cold", Keys));
    }

    [Fact]
    public void Eviction_makes_room_for_a_recorded_result_that_writes_wait_for()
    {
        WriteResident(count: 200, length: 5_000);
        _log.Do("SETRANGE", "long", $"{MemoryMax / 3}", "x");
        _log.Request(_log.OpenSession(ordinal: 2, incarnation: 7), 1, 1, static writer => writer.Add("GET", "long"));
        Assert.Equal(MemoryPressure.Evicting, Use.Pressure);

        Evict();

        Assert.Equal(MemoryPressure.None, Use.Pressure);
    }

    [Fact]
    public void Locks_count_as_always_resident_without_their_values()
    {
        for (var key = 0; key < Keys; key++) _log.Do("SET", $"lock{key}", $"1 akkakv-lock:{key:x32} {new string('o', 750)}", "EX", "99999");

        Assert.InRange(_log.State.LockBytes, Use.AlwaysResident.Max, long.MaxValue);
        Assert.True(Use.Evicts);
    }

    private int CountOf(string prefix, int count) =>
        Enumerable.Range(0, count).Count(key => _log.State.Find(TestLog.Bytes($"{prefix}{key}")) is not null);

    private void Write(string prefix, int count, int length)
    {
        for (var key = 0; key < count; key++)
        {
            _log.Do("SET", $"{prefix}{key}", new string('v', length), "EX", "99999");
            if ((key + 1) % 100 == 0) Evict();
        }
    }

    private void WriteResident(int count, int length)
    {
        for (var key = 0; key < count; key++)
        {
            _log.Do("HSETEX", $"hash{key}", "EX", "99999", "FIELDS", "1", "field", new string('v', length));
            Evict();
        }
    }

    private void Evict(long loggedBytes = 0)
    {
        var chosen = new List<(Item Item, int Database)>();
        do
        {
            chosen.Clear();
            _evictor.Choose(_log.State, Use, loggedBytes, chosen);
            foreach (var (item, database) in chosen)
                _log.RunInternal(writer => RemovalIfUnchanged.Write<EvictIfUnchanged>(writer, item, database));
        }
        while (chosen.Count > 0);
    }
}
