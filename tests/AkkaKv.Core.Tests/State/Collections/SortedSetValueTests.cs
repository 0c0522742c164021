using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Tests.State.Collections;

/// <summary>Compares <see cref="SortedSetValue"/> with a simple sorted model.</summary>
[Trait("Speed", "Slow")]
public sealed class SortedSetValueTests
{
    [Theory]
    [InlineData(1, 30, 5)]
    [InlineData(2, 3_000, 5)]
    [InlineData(3, 3_000, 1_000_000)]
    public void Sorted_set_matches_a_reference_model(int seed, int members, int scores)
    {
        var random = new TestRandom((ulong)seed);
        var (set, model) = (default(SortedSetValue), new SortedSetModel());
        for (var step = 0; step < 12_000; step++)
        {
            var (member, score) = ($"m{random.Below(members)}", (random.Below(scores) - (scores / 2)) / 4.0);
            Assert.Equal(model.Scores.TryGetValue(member, out var old), set.TryGetScore(TestLog.Bytes(member), out var found));
            Assert.Equal(old, found);
            if (random.Below(10) < (step / 3_000 % 2 == 0 ? 8 : 3))
            {
                set = set.Put(TestLog.Bytes(member), score);
                model.Put(member, score);
            }
            else
            {
                set = set.Remove(TestLog.Bytes(member));
                model.Remove(member);
            }

            if (step % 1_000 == 0) Check(set, model);
            if (step % 1_000 == 500) (set, model) = Cut(random, set, model);
        }
    }

    /// <summary>Most of these updates pass no neighbour, some pass one, and some cross a page boundary.</summary>
    [Fact]
    public void Scores_that_move_a_little_keep_the_order()
    {
        const int Members = 400;

        var random = new TestRandom(1);
        var (set, model) = (default(SortedSetValue), new SortedSetModel());
        for (var step = 0; step < 20_000; step++)
        {
            var member = $"m{step % Members}";
            var score = step < Members ? 4 * step : model.Scores[member] + random.Below(7) - 3;
            set = set.Put(TestLog.Bytes(member), score);
            model.Put(member, score);
            if (step % Members == 0) Check(set, model);
        }
    }

    [Fact]
    public void The_numbers_of_scores_are_in_the_order_of_the_scores()
    {
        double[] scores =
        [
            double.NegativeInfinity, double.MinValue, -1.5, -1, -double.Epsilon, 0, double.Epsilon, 0.1, 1, 1e300, double.PositiveInfinity,
        ];
        Assert.Equal(scores, scores.Select(score => SortedSetValue.ScoreOf(SortedSetValue.NumberOf(score))));
        Assert.Equal(scores, scores.Reverse().OrderBy(SortedSetValue.NumberOf));
        Assert.Equal(SortedSetValue.NumberOf(0), SortedSetValue.NumberOf(-0.0));
    }

    /// <summary>Checks slicing and removing a random rank range, and sometimes continues with the remainder.</summary>
    private static (SortedSetValue Set, SortedSetModel SortedSetModel) Cut(TestRandom random, SortedSetValue set, SortedSetModel model)
    {
        var members = model.Order.ToList();
        var start = random.Below(members.Count + 1);
        var range = new RankRange(start, start + random.Below(random.Pick(5, members.Count, 50)));
        range = range with { End = Math.Min(range.End, members.Count) };
        var inside = new SortedSetModel(members.Skip((int)range.Start).Take((int)range.Count));
        var outside = new SortedSetModel(members.Except(inside.Order));
        Check(set.Slice(range), inside);
        Check(set.Without(range), outside);
        Check(set, model);
        return outside.Order.Count > members.Count / 2 ? (set.Without(range), outside) : (set, model);
    }

    private static void Check(SortedSetValue set, SortedSetModel model)
    {
        Assert.Equal(model.Order.Count, set.Count);
        Assert.Equal(model.Order.Count, set.ScoreIndex.Order.Count);
        var cursor = set.ScoreIndex.Order.First;
        var rank = 0;
        foreach (var (score, member) in model.Order)
        {
            Assert.Equal((score, member), (SortedSetValue.ScoreAt(cursor), TestLog.Text(ScoreIndex.NameAt(cursor))));
            Assert.Equal(rank++, set.RankOf(TestLog.Bytes(member)));
            cursor.MoveNext();
        }

        Assert.Equal(-1, set.RankOf("none"u8));
        for (var score = -2.0; score <= 2; score += 0.5)
        {
            Assert.Equal(model.Order.Count(one => one.Score < score), set.CountBelow(score, orEqual: false));
            Assert.Equal(model.Order.Count(one => one.Score <= score), set.CountBelow(score, orEqual: true));
        }

        // A restored set rebuilds its order from its members.
        Assert.Equal(Keys(set.ScoreIndex.Order), Keys(ScoreIndex.Of(set.Elements).Order));
    }

    private static List<string> Keys(Tree tree)
    {
        var keys = new List<string>();
        for (var cursor = tree.First; cursor.IsFound; cursor.MoveNext()) keys.Add(TestLog.Text(cursor.Key));
        return keys;
    }

    private sealed class SortedSetModel
    {
        public SortedSetModel(IEnumerable<(double Score, string Member)>? members = null)
        {
            foreach (var (score, member) in members ?? []) Put(member, score);
        }

        public Dictionary<string, double> Scores { get; } = [];

        public SortedSet<(double Score, string Member)> Order { get; } = new(Comparer<(double, string)>.Create(Compare));

        public void Put(string member, double score)
        {
            Remove(member);
            Scores[member] = score;
            Order.Add((score, member));
        }

        public void Remove(string member)
        {
            if (Scores.Remove(member, out var score)) Order.Remove((score, member));
        }

        private static int Compare((double Score, string Member) left, (double Score, string Member) right) =>
            left.Score != right.Score ? left.Score.CompareTo(right.Score) : string.CompareOrdinal(left.Member, right.Member);
    }
}
