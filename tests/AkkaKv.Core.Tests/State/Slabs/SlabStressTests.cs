using AkkaKv.Core.State;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.State;

/// <summary>
/// Runs every kind of reader beside a writer that frees, reuses, moves and restores records all the time. Each value can be checked by
/// itself: it is its key, and then one repeated letter. A freed block is poisoned, so no reader can take it for a value.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class SlabStressTests
{
    private const int Steps = 6_000;
    private const int Keys = 300;

    /// <summary>The number of keys that are never written, but moved when others are deleted.</summary>
    private const int StableKeys = 50;

    private readonly TestLog _log = AtLevel(FeatureLevel.Current);
    private volatile bool _isDone;

    [Fact]
    public async Task Readers_and_views_see_whole_records_while_blocks_are_reused()
    {
        var random = new TestRandom(7);
        _log.State.Budget = EntryBudget.Default with { AtomicWorkBytes = 100_000 };
        for (var i = 0; i < Keys; i++) _log.Do("SET", $"s{i}", ValueOf($"s{i}", random));
        for (var i = 0; i < StableKeys; i++) _log.Do("SET", $"stable{i}", ValueOf($"stable{i}", random), "EX", "1000");
        var readers = new[] { Start(ReadOne), Start(ReadSeveral), Start(Scan) };
        var views = new List<Task>();
        try
        {
            for (var step = 0; step < Steps; step++)
            {
                Write(random);
                _log.State.Compact();
                if (step % 200 == 0) views.Add(CheckView());
            }
        }
        finally
        {
            _isDone = true;
        }

        await Task.WhenAll([.. readers, .. views]);
    }

    private static string ValueOf(string key, TestRandom random) =>
        $"{key}:".PadRight(random.Pick(20, 1_000, 1_000, 3_000, 30_000) + random.Below(3), (char)('a' + random.Below(26)));

    private static string KeyOf(TestRandom random) =>
        random.OneIn(3) ? $"stable{random.Below(StableKeys)}" : $"{random.Pick("s", "h")}{random.Below(Keys)}";

    private static string? Contents(Item? item) =>
        item is CollectionItem hash ? Text(hash.Elements.First.Value) : item is null ? null : Text(item.Value);

    private static void Check(string key, string? value)
    {
        if (value is null && !key.StartsWith("stable", StringComparison.Ordinal)) return;
        Assert.StartsWith($"{key}:", value, StringComparison.Ordinal);
        Assert.Equal(-1, value.AsSpan(key.Length + 1).IndexOfAnyExcept(value![^1]));
    }

    private void Write(TestRandom random)
    {
        var (text, hash) = ($"s{random.Below(Keys)}", $"h{random.Below(Keys)}");
        _log.Timestamp++;
        switch (random.Below(40))
        {
            case 0:
                _log.Do(["DEL", .. Enumerable.Range(0, Keys / 2).Select(_ => $"{random.Pick("s", "h")}{random.Below(Keys)}")]);
                break;
            case < 4:
                var before = StateOf(text, hash);
                const string Script = "redis.call('set', KEYS[1], 'x') redis.call('append', KEYS[1], 'x') redis.call('del', KEYS[2])";
                _log.Do("EVAL", $"{Script} while true do end", "2", text, hash);
                Assert.Equal(before.Hash, StateOf(text, hash).Hash);
                Assert.Contains(StateOf(text, hash).Text, new[] { before.Text, null }); // The entry may expire it.
                break;
            case < 10 when _log.Get(text) is { } old:
                _log.Do("SETRANGE", text, "0", $"{text}:".PadRight(old.Length, 'Z'));
                break;
            case < 20:
                _log.Do("HSET", hash, "field", ValueOf(hash, random));
                break;
            default:
                _log.Do(["SET", text, ValueOf(text, random), .. random.OneIn(2) ? new[] { "PX", $"{1 + random.Below(500)}" } : []]);
                break;
        }
    }

    private (string? Text, string? Hash) StateOf(string text, string hash) => (_log.Get(text), Contents(_log.State.Find(Bytes(hash))));

    private Task Start(Action<TestRandom> read) => Task.Factory.StartNew(
        () =>
        {
            var random = new TestRandom(11);
            do read(random);
            while (!_isDone);
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void ReadOne(TestRandom random)
    {
        var (key, value) = (KeyOf(random), (string?)null);
        if (_log.State.TryReadOne(Bytes(key), item => value = Contents(item), new RecordItem(), out _, database: 0)) Check(key, value);
    }

    private void ReadSeveral(TestRandom random)
    {
        string[] keys = [KeyOf(random), KeyOf(random), KeyOf(random)];
        if (!_log.State.TryBeginRead(out var token)) return;
        var items = Array.ConvertAll(keys, key => _log.State.Find(Bytes(key), database: 0, ItemAccess.Open));
        using var hold = random.OneIn(1_000) ? _log.State.HoldRecords() : null;
        var values = hold is null ? Array.ConvertAll(items, Contents) : null;
        if (!_log.State.IsUnchanged(token)) return;
        if (hold is not null) Thread.Sleep(1);
        foreach (var (key, value) in keys.Zip(values ?? Array.ConvertAll(items, Contents))) Check(key, value);
    }

    private void Scan(TestRandom random)
    {
        var items = new List<Item>();
        _log.State.TableOf(0)!.Scan(cursor: 0, int.MaxValue, timestamp: 0, items);
        var keys = items.ConvertAll(static item => Text(item.Key));
        Assert.All(keys, static key => Assert.Matches("^(s|h|stable)[0-9]+$", key));
        Assert.Equal(StableKeys, keys.Count(static key => key.StartsWith("stable", StringComparison.Ordinal)));
    }

    private Task CheckView()
    {
        var (view, expected) = (_log.State.OpenView(), StateDigest.Of(_log.State));
        var digest = new StateDigest();
        digest.AddMetadata(view);
        return Task.Run(async () =>
        {
            for (var batch = 0; view.TryNext(out var items); batch++)
            {
                digest.AddItems(view.Database, items.Span);
                if (batch % 20 == 0) await Task.Delay(1);
            }

            Assert.Null(digest.FindDifference(expected));
        });
    }
}
