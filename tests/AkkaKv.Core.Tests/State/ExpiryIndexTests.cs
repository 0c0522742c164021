using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

public sealed class ExpiryIndexTests
{
    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);

    [Fact]
    public void Many_keys_with_a_later_expiry_hide_no_key_from_expiry_or_eviction()
    {
        const int Extended = 3_000;
        for (var i = 0; i < Extended; i++) _log.Do("SET", $"{i}", "v", "PX", "100");
        _log.Do("SET", "due", "v", "PX", "200");
        for (var i = 0; i < Extended; i++) _log.Do("PEXPIRE", $"{i}", "300");

        Assert.Equal(["due"], DueAfter(200));
        Assert.Equal(["due"], DueAfter(1_000_000, max: 1));
    }

    /// <summary>The lengths move records between blocks and objects.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Search_finds_exactly_the_due_keys_after_any_changes(int seed)
    {
        var (random, model) = (new Random(seed), new Dictionary<string, long>());
        for (var step = 0; step < 3_000; step++)
        {
            var (key, after) = ($"{random.Next(150)}", 1 + random.NextInt64(random.Pick([100L, 1 << 24, 1 << 26])));
            var command = random.Pick<string[]>(
            [
                ["SET", key, new string('v', random.Pick([1, 2, 500, 501, 100_000])), "PX", $"{after}"],
                ["PEXPIRE", key, $"{after}"], ["PEXPIRE", key, $"{after}", "GT"], ["PERSIST", key], ["DEL", key],
            ]);
            if (_log.Do(command) is "OK" or "1") model[key] = command.Length > 2 ? after : long.MaxValue;
            if (step % 20 > 0) continue;

            var soonest = model.Values.DefaultIfEmpty(long.MaxValue).Min();
            Assert.Equal(soonest == long.MaxValue ? Item.NoExpiry : _log.Timestamp + soonest, _log.State.SoonestExpiry);
            Assert.Equal(model.Where(each => each.Value <= after).Select(static each => each.Key).Order(), DueAfter(after));
        }
    }

    private List<string> DueAfter(long milliseconds, int max = 1_000)
    {
        var due = new List<Item>();
        _log.State.CollectExpired(_log.Timestamp + milliseconds, max, due);
        return [.. due.Select(static item => TestLog.Text(item.Key)).Order()];
    }
}
