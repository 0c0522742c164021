using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Replication;

namespace AkkaKv.Core.Tests.State;

/// <summary>
/// Runs random commands on one hash or set, around the thresholds of the sequenced form, against an <see cref="OrderModel"/>. A second
/// replica is replaced by its own snapshot at random points.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class OrderProperties
{
    private const string Key = "{k}ey";
    private const string Greedy = " return #string.rep('x', 70000000)";

    private readonly TestLog _steady = TestLog.AtLevel(FeatureLevel.Current);
    private readonly TestLog _restarted = TestLog.AtLevel(FeatureLevel.Current);
    private TestRandom _random = new(1);

    /// <param name="names">The number of different names.</param>
    /// <param name="stringOdds">One in so many names is no integer.</param>
    [HeavyTheory]
    [InlineData(false, 8, 2)]
    [InlineData(false, 300, 1)]
    [InlineData(false, 720, 1)]
    [InlineData(true, 8, 3)]
    [InlineData(true, 170, 1)]
    [InlineData(true, 160, 150)]
    [InlineData(true, 720, int.MaxValue)]
    public void Random_commands_keep_the_order_of_a_list(bool isSet, int names, int stringOdds)
    {
        _random = new TestRandom((ulong)names);
        var (model, ordered, unordered) = (new OrderModel(isSet), 0, 0);
        for (var step = 1; step <= LongRun.Count(500, 3_000) || (step <= 1_000 && !IsCovered()); step++)
        {
            var chosen = Enumerable.Range(0, _random.OneIn(3) ? 1 : 1 + _random.Below(2 + (names / 20)))
                .Select(_ => NameOf(_random.Below(names), stringOdds)).ToList();
            if (step % 500 == 470) chosen.Add(new string('n', 65));

            // Fields that have expired count towards the threshold until they are removed, which the model does not know about.
            RunRandomCommand(model, isSet, chosen, mayExpire: !isSet && names < 512);
            model.AdvanceTo(_steady.Timestamp = ++_restarted.Timestamp);

            AssertListed(model, isSet ? Do("SMEMBERS", Key) : Do("HGETALL", Key));
            if (model.IsOrdered) AssertListed(model, Do(isSet ? "SSCAN" : "HSCAN", Key, "0", "COUNT", "1")["[0, ".Length..^1]);
            _ = model.IsOrdered ? ordered++ : unordered++;
            if (step % 500 != 0) continue;
            Do("DEL", Key);
            model = new OrderModel(isSet);
        }

        Assert.True(IsCovered(), $"{ordered} steps with an order, {unordered} without");

        bool IsCovered() => ordered > 200 && unordered > 0;
    }

    private static string NameOf(int number, int stringOdds) => (number + 1) % stringOdds == 0 ? $"name{number}" : $"{(number * 37) - 99}";

    private static void AssertListed(OrderModel model, string reply)
    {
        var listed = reply == "[]" ? [] : reply[1..^1].Split(", ");
        if (model.IsOrdered) LongText.AssertEqual(model.Texts, listed);
        else LongText.AssertEqual(model.Texts.Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
    }

    private void RunRandomCommand(OrderModel model, bool isSet, List<string> names, bool mayExpire)
    {
        var elements = names.Select(name => (name, Value: isSet ? "" : new string('v', 1 + _random.Below(64)))).ToList();
        string[] put = isSet
            ? ["SADD", Key, .. names]
            : ["HSET", Key, .. elements.SelectMany(static pair => new[] { pair.name, pair.Value })];
        string[] remove = [isSet ? "SREM" : "HDEL", Key, .. names];
        switch (_random.Below(20))
        {
            case < 4:
                Do(remove);
                model.Remove(names);
                break;
            case 4 when mayExpire:
                var expireAt = _steady.Timestamp + 1 + _random.Below(30);
                Do("HPEXPIREAT", Key, $"{expireAt}", "FIELDS", "1", names[0]);
                model.Expire(names[0], expireAt);
                break;
            case 4 when isSet && model.Count > 0:
                model.Remove([Do("SPOP", Key)[1..^1]]);
                break;
            case 5:
                Restart();
                break;
            case 6 when model.Count > 0:
                Copy(keepsForm: !model.IsOrdered);
                break;
            case 7 when _random.OneIn(10):
                var script = $"redis.call('{remove[0]}', KEYS[1], ARGV[3]) redis.call(unpack(ARGV))" + Greedy;
                Assert.Equal(TestLog.TooLarge, Do(["EVAL", script, "1", Key, .. put])); // The script is rolled back.
                break;
            default:
                Do(put);
                model.Put(elements);
                break;
        }
    }

    /// <summary>Replaces the key, or the whole store, by a copy.</summary>
    /// <param name="keepsForm">True to leave out RESTORE, which chooses the form anew.</param>
    private void Copy(bool keepsForm)
    {
        switch (_random.Below(keepsForm ? 3 : 4))
        {
            case 0:
                Assert.Equal(("1", "OK"), (Do("COPY", Key, "{k}copy"), Do("RENAME", "{k}copy", Key)));
                break;
            case 1:
                var restore = new TestRestore(
                    _steady.State.AppliedIndex.Value, ["REPLACE"], TestRestore.RecordsOf(_steady.State, _random.Pick(1, 50, 1024)));
                Assert.Equal(("1", "1"), (restore.RunOn(_steady), restore.RunOn(_restarted)));
                break;
            case 2:
                if (_random.OneIn(5)) StateCopies.AssertSlotsAndDefinitionsMove(_steady);
                break;
            default:
                Assert.Equal("OK", Do("RESTORE", Key, "0", Do("DUMP", Key)[1..^1], "REPLACE"));
                break;
        }
    }

    private void Restart()
    {
        var verifier = SnapshotReader.Verifying(StateDigest.Of(_steady.State));
        verifier.Append(TestStorage.Encode(_restarted.State));
        verifier.Complete();
        _restarted.Reload();
    }

    private string Do(params string[] command)
    {
        var reply = _steady.Do(command);
        LongText.AssertEqual(reply, _restarted.Do(command));
        Assert.Equal((_steady.State.Checksum, _steady.State.MemoryBytes), (_restarted.State.Checksum, _restarted.State.MemoryBytes));
        return reply;
    }
}
