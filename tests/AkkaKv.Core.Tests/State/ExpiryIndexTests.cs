using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

public sealed class ExpiryIndexTests
{
    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);

    [Fact]
    public void Postponed_key_moves_only_when_its_earlier_expiry_is_due()
    {
        _log.Do("SET", "session", "v", "PX", "100");
        _log.Do("SET", "other", "v", "PX", "200");
        _log.Do("PEXPIRE", "session", "300");
        Assert.Equal(_log.Timestamp + 100, _log.State.SoonestExpiry);

        Assert.Empty(DueAfter(100));

        Assert.Equal(_log.Timestamp + 200, _log.State.SoonestExpiry);
        Assert.Equal(["other"], DueAfter(299));
        Assert.Equal(["other", "session"], DueAfter(300));
    }

    [Fact]
    public void Key_behind_many_postponed_ones_is_found_in_bounded_steps()
    {
        const int Postponed = 3_000;
        for (var i = 0; i < Postponed; i++) _log.Do("SET", $"{i}", "v", "PX", "100");
        _log.Do("SET", "due", "v", "PX", "200");
        for (var i = 0; i < Postponed; i++) _log.Do("PEXPIRE", $"{i}", "300");

        Assert.Empty(DueAfter(200));
        Assert.Empty(DueAfter(200));
        Assert.Equal(["due"], DueAfter(200));
    }

    /// <summary>The lengths move records between blocks and objects, and the distances exceed what a node can hold.</summary>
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
            Assert.True(_log.State.SoonestExpiry - _log.Timestamp <= soonest);
            Assert.Equal(model.Where(each => each.Value <= after).Select(static each => each.Key).Order(), DueAfter(after));
        }
    }

    private List<string> DueAfter(long milliseconds)
    {
        var due = new List<Item>();
        _log.State.CollectExpired(_log.Timestamp + milliseconds, 1_000, due);
        return [.. due.Select(static item => TestLog.Text(item.Key)).Order()];
    }
}
