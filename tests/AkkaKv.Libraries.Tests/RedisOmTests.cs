using System.Collections.Concurrent;
using System.Globalization;
using Redis.OM;
using Redis.OM.Modeling;
using Redis.OM.Searching;
using Xunit.Abstractions;

namespace AkkaKv.Libraries.Tests;

/// <summary>Tests Redis OM, which maps objects to JSON documents and LINQ to search commands.</summary>
public sealed class RedisOmTests(LibraryFixture fixture, ITestOutputHelper output) : LibraryTestsBase(fixture, output)
{
    /// <summary>StackExchange.Redis 3 prefers RESP3, in which Redis OM cannot read the reply of a search.</summary>
    private const string Resp2 = ",protocol=resp2";

    private static readonly Shop[] Shops =
    [
        new() { Id = "oslo", About = "Green tea and fresh cakes", Kind = "tea-room", Price = 20, Place = new(10.75, 59.91) },
        new() { Id = "drammen", About = "Coffee and a cake", Kind = "coffee bar", Price = 35, Place = new(10.2, 59.74) },
        new() { Id = "bergen", About = "Black tea", Kind = "tea-room", Price = 50, Place = new(5.32, 60.39) },
    ];

    [Fact]
    public Task Objects_are_queried_aggregated_and_updated() => RunScenarioAsync(() => UntilDoneAsync(async () =>
    {
        await using var redis = await ConnectAsync(Resp2);
        var provider = new RedisConnectionProvider(redis);
        var shops = await CreateEmptyAsync(provider);
        await shops.InsertAsync(Shops);

        Assert.Equal(["oslo"], await IdsAsync(shops.Where(static shop => shop.About == "green tea")));
        Assert.Equal(["oslo", "bergen"], await IdsAsync(shops.Where(static shop => shop.Kind == "tea-room")));
        Assert.Equal(["drammen"], await IdsAsync(shops.Where(static shop => shop.Price > 20 && shop.Kind != "tea-room")));
        Assert.Equal(
            ["oslo", "drammen"], await IdsAsync(shops.GeoFilter(static shop => shop.Place, 10.7, 59.9, 50, GeoLocDistanceUnit.Kilometers)));
        Assert.Equal(["drammen", "bergen"], await IdsAsync(shops.Skip(1).Take(2)));

        // With a chunk size, the library reads the groups through a cursor.
        var sums = await provider.AggregationSet<Shop>(chunkSize: 1)
            .Apply(static row => row.RecordShell!.Price * 2, "Twice")
            .GroupBy(static row => row.RecordShell!.Kind)
            .Sum(static row => row["Twice"])
            .OrderByDescending(static row => row["Twice_SUM"])
            .ToListAsync();
        Assert.Equal(["tea-room 140", "coffee bar 70"], sums.Select(static row => $"{row["Kind"]} {row["Twice_SUM"]}"));

        // The library changes a document with a script.
        var changed = await shops.FirstAsync(static shop => shop.Price == 50);
        changed.Price = 1;
        await shops.UpdateAsync(changed);
        await shops.DeleteAsync(Shops[0]);
        Assert.Equal(["bergen", "drammen"], await IdsAsync(shops));
    }));

    [Fact]
    public Task Queries_find_every_acknowledged_write() => RunScenarioAsync(async () =>
    {
        await using var redis = await ConnectAsync(Resp2);
        var provider = new RedisConnectionProvider(redis);
        await UntilDoneAsync(() => CreateEmptyAsync(provider));
        var acknowledged = new ConcurrentBag<string>();
        var attempts = 0;

        if (LongRun.IsOn)
            await CountThroughKillAsync(InsertAsync, async () => await provider.RedisCollection<Shop>().CountAsync());
        else
            await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => UntilDoneAsync(InsertAsync)));

        await UntilDoneAsync(async () =>
            Assert.Empty(acknowledged.Except(await IdsAsync(provider.RedisCollection<Shop>(chunkSize: 10_000)))));

        async Task<long> InsertAsync()
        {
            var number = Interlocked.Increment(ref attempts);
            var shop = new Shop { Id = number.ToString(CultureInfo.InvariantCulture), Price = number };
            var shops = provider.RedisCollection<Shop>();
            await shops.InsertAsync(shop);
            acknowledged.Add(shop.Id);
            await UntilDoneAsync(async () => Assert.Equal([shop.Id], await IdsAsync(shops.Where(other => other.Price == number))));
            return number;
        }
    });

    private static async Task<IRedisCollection<Shop>> CreateEmptyAsync(RedisConnectionProvider provider)
    {
        provider.Connection.DropIndexAndAssociatedRecords(typeof(Shop));
        Assert.True(await provider.Connection.CreateIndexAsync(typeof(Shop)));
        return provider.RedisCollection<Shop>();
    }

    private static async Task<List<string>> IdsAsync(IRedisCollection<Shop> shops) =>
        [.. (await shops.OrderBy(static shop => shop.Price).ToListAsync()).Select(static shop => shop.Id)];

    [Document(StorageType = StorageType.Json, IndexName = "shops", Prefixes = ["shop"])]
    public sealed class Shop
    {
        [RedisIdField]
        public string Id { get; set; } = "";

        [Searchable]
        public string About { get; set; } = "";

        [Indexed(Aggregatable = true)]
        public string Kind { get; set; } = "";

        [Indexed(Sortable = true)]
        public int Price { get; set; }

        [Indexed]
        public GeoLoc? Place { get; set; }
    }
}
