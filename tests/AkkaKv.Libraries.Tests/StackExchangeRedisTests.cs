using StackExchange.Redis;
using Xunit.Abstractions;

namespace AkkaKv.Libraries.Tests;

/// <summary>Tests StackExchange.Redis, on which most .NET Redis libraries are built.</summary>
public abstract class StackExchangeRedisTests(LibraryFixture fixture, ITestOutputHelper output, string protocol)
    : LibraryTestsBase(fixture, output)
{
    [Fact]
    public Task Strings_hashes_and_sets() => RunScenarioAsync(async () =>
    {
        await using var redis = await ConnectPatientlyAsync(string.Join(',', Servers) + protocol);
        var database = redis.GetDatabase(3);
        var (text, hash, set) = (NewName(), NewName(), NewName());

        Assert.True(await database.StringSetAsync(text, "1", TimeSpan.FromHours(1), When.NotExists));
        Assert.Equal("1", await database.StringSetAndGetAsync(text, "2", keepTtl: true));
        Assert.Equal(12, await database.StringIncrementAsync(text, 10));
        Assert.InRange((await database.KeyTimeToLiveAsync(text))!.Value, TimeSpan.FromMinutes(50), TimeSpan.FromHours(1));

        await database.HashSetAsync(hash, [new("name", "Ada"), new("born", 1815)]);
        Assert.Equal(1816, await database.HashIncrementAsync(hash, "born"));
        Assert.Equal(["1816", RedisValue.Null], await database.HashGetAsync(hash, ["born", "died"]));
        Assert.Equal(["born", "name"], (await database.HashGetAllAsync(hash)).Select(entry => entry.Name.ToString()).Order());

        Assert.Equal(3, await database.SetAddAsync(set, ["a", "b", "c"]));
        Assert.True(await database.SetRemoveAsync(set, "b"));
        Assert.Equal(["a", "c"], (await database.SetMembersAsync(set)).Select(member => member.ToString()).Order());
        Assert.True(await database.SetContainsAsync(set, "a"));
        Assert.False(await database.SetContainsAsync(set, "b"));

        Assert.Equal(3, await database.KeyDeleteAsync([text, hash, set]));
    });

    [Fact]
    public Task Lists_and_sorted_sets() => RunScenarioAsync(async () =>
    {
        await using var redis = await ConnectPatientlyAsync(string.Join(',', Servers) + protocol);
        var database = redis.GetDatabase();
        var (list, sorted) = (NewName(), NewName());

        Assert.Equal(3, await database.ListRightPushAsync(list, ["a", "b", "c"]));
        Assert.Equal("a", await database.ListLeftPopAsync(list));
        Assert.Equal("c", await database.ListMoveAsync(list, list, ListSide.Right, ListSide.Left));
        Assert.Equal(["c", "b"], await database.ListRangeAsync(list));

        Assert.Equal(3, await database.SortedSetAddAsync(sorted, [new("Ada", 1815), new("Alan", 1912), new("Grace", 1906)]));
        Assert.Equal(1907, await database.SortedSetIncrementAsync(sorted, "Grace", 1));
        Assert.Equal(["Alan", "Grace"], await database.SortedSetRangeByRankAsync(sorted, 0, 1, Order.Descending));
        Assert.Equal([new("Ada", 1815)], await database.SortedSetRangeByScoreWithScoresAsync(sorted, stop: 1900));
        Assert.Equal(2, await database.SortedSetRankAsync(sorted, "Alan"));
    });

    [Fact]
    public Task Transactions_with_conditions() => RunScenarioAsync(async () =>
    {
        await using var redis = await ConnectPatientlyAsync(string.Join(',', Servers) + protocol);
        var database = redis.GetDatabase();
        var (from, to) = (NewName(), NewName());
        await database.StringSetAsync(from, 10);

        Assert.True(await TransferAsync(expectedBalance: 10));
        Assert.False(await TransferAsync(expectedBalance: 10));

        Assert.Equal([7, 3], await database.StringGetAsync([from, to]));

        async Task<bool> TransferAsync(int expectedBalance)
        {
            var transfer = database.CreateTransaction();
            transfer.AddCondition(Condition.StringEqual(from, expectedBalance));
            var left = transfer.StringDecrementAsync(from, 3);
            var arrived = transfer.StringIncrementAsync(to, 3);
            var isDone = await transfer.ExecuteAsync();
            if (isDone)
                Assert.Equal((7, 3), (await left, await arrived));
            return isDone;
        }
    });

    [Fact]
    public Task A_lock_has_one_holder() => RunScenarioAsync(async () =>
    {
        await using var redis = await ConnectPatientlyAsync(string.Join(',', Servers) + protocol);
        var database = redis.GetDatabase();
        var key = NewName("lock");

        Assert.True(await database.LockTakeAsync(key, "me", Timeout));
        Assert.False(await database.LockTakeAsync(key, "you", Timeout));
        Assert.True(await database.LockExtendAsync(key, "me", Timeout * 2));
        Assert.False(await database.LockExtendAsync(key, "you", Timeout * 2));
        Assert.False(await database.LockReleaseAsync(key, "you"));
        Assert.Equal("me", await database.LockQueryAsync(key));
        Assert.True(await database.LockReleaseAsync(key, "me"));
        Assert.True(await database.LockTakeAsync(key, "you", Timeout));
    });

    [Fact]
    public Task No_increment_is_lost_or_duplicated_when_the_server_is_killed() => RunScenarioAsync(async () =>
    {
        await using var redis = await ConnectAsync(protocol);
        var database = redis.GetDatabase();
        var key = NewName("count");

        await CountThroughKillAsync(() => database.StringIncrementAsync(key), async () => (long)await database.StringGetAsync(key));
    });

    [Fact]
    public Task Transactions_stay_atomic_when_the_server_is_killed() => RunScenarioAsync(async () =>
    {
        await using var redis = await ConnectAsync(protocol);
        var database = redis.GetDatabase();
        var hash = NewName("count");

        await CountThroughKillAsync(CountAsync, async () => (long)await database.HashGetAsync(hash, "sum"));

        await UntilDoneAsync(async () =>
            Assert.Equal(await database.HashGetAsync(hash, "sum"), await database.HashGetAsync(hash, "again")));

        async Task<long> CountAsync()
        {
            var both = database.CreateTransaction();
            var sum = both.HashIncrementAsync(hash, "sum");
            _ = both.HashIncrementAsync(hash, "again");
            await both.ExecuteAsync();
            return await sum;
        }
    });
}

public sealed class StackExchangeRedisOverResp2Tests(LibraryFixture fixture, ITestOutputHelper output)
    : StackExchangeRedisTests(fixture, output, ",protocol=resp2");

public sealed class StackExchangeRedisOverResp3Tests(LibraryFixture fixture, ITestOutputHelper output)
    : StackExchangeRedisTests(fixture, output, ",protocol=resp3");
