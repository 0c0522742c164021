namespace AkkaKv.Verification.Tests;

public sealed class CheckerTests
{
    private static readonly string[] Values = ["a", "b", "1"];

    [Fact]
    public void Read_after_a_write_returns_its_value() =>
        AssertVerdict(Verdict.Ok, Set("a", 0, 1), Get("a", 2, 3));

    [Fact]
    public void Key_that_exceeds_the_budget_is_reported_as_undecided()
    {
        RecordedOperation[] hard = [.. Enumerable.Range(0, 8).Select(static i => Set($"{i}", 0, 9)), Get("never written", 10, 11)];
        var report = new HistoryReport();

        report.Check([.. hard, Set("a", 0, 1) with { Key = "easy" }], configurationsMax: 10);

        Assert.Empty(report.Violations);
        Assert.Equal(["k"], report.UndecidedKeys);
        Assert.StartsWith("1 of 2 keys are undecided", Assert.Single(report.Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void History_without_an_acknowledged_write_proves_nothing()
    {
        var report = new HistoryReport();

        report.Check([Get(null, 0, 1), Set("a", 2, RecordedOperation.Never)]);

        Assert.Empty(report.Violations);
        Assert.StartsWith("No write", Assert.Single(report.Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void Stale_read_after_a_write_is_illegal() =>
        AssertVerdict(Verdict.Illegal, Set("a", 0, 1), Set("b", 2, 3), Get("a", 4, 5));

    [Fact]
    public void Reads_concurrent_with_a_write_may_return_old_then_new() =>
        AssertVerdict(Verdict.Ok, Set("a", 0, 1), Set("b", 2, 9), Get("a", 3, 4), Get("b", 5, 6));

    [Fact]
    public void Reads_concurrent_with_a_write_must_not_return_new_then_old() =>
        AssertVerdict(Verdict.Illegal, Set("a", 0, 1), Set("b", 2, 9), Get("b", 3, 4), Get("a", 5, 6));

    [Fact]
    public void Operations_whose_intervals_touch_are_concurrent() =>
        AssertVerdict(Verdict.Ok, Set("a", 0, 1), Set("b", 2, 3), Get("a", 3, 4));

    [Fact]
    public void A_write_of_unknown_outcome_may_take_effect_late_or_never()
    {
        AssertVerdict(Verdict.Ok, Set("a", 0, 1), Set("b", 2, RecordedOperation.Never), Get("a", 5, 6));
        AssertVerdict(Verdict.Ok, Set("a", 0, 1), Set("b", 2, RecordedOperation.Never), Get("a", 5, 6), Get("b", 7, 8));
    }

    [Fact]
    public void A_write_of_unknown_outcome_takes_effect_once() =>
        AssertVerdict(
            Verdict.Illegal, Set("a", 0, 1), Set("b", 2, RecordedOperation.Never), Get("b", 5, 6), Set("c", 7, 8), Get("b", 9, 10));

    [Fact]
    public void Delete_reports_whether_the_key_existed()
    {
        AssertVerdict(Verdict.Ok, Set("a", 0, 1), Op(OperationKind.Delete, 2, 3, output: "1"), Get(null, 4, 5));
        AssertVerdict(Verdict.Illegal, Set("a", 0, 1), Op(OperationKind.Delete, 2, 3, output: "0"));
    }

    [Fact]
    public void Each_increment_counts_once()
    {
        AssertVerdict(Verdict.Ok, Op(OperationKind.Increment, 0, 5, output: "2"), Op(OperationKind.Increment, 0, 5, output: "1"));
        AssertVerdict(Verdict.Illegal, Op(OperationKind.Increment, 0, 5, output: "1"), Op(OperationKind.Increment, 0, 5, output: "1"));
        AssertVerdict(
            Verdict.Illegal, Op(OperationKind.Increment, 0, RecordedOperation.Never), Op(OperationKind.Increment, 1, 2, output: "3"));
    }

    [Fact]
    public void Conditional_writes_respect_their_condition()
    {
        AssertVerdict(Verdict.Ok, Set("a", 0, 1), Op(OperationKind.SetIfEqual, 2, 3, "b", "a", "OK"), Get("b", 4, 5));
        AssertVerdict(Verdict.Illegal, Set("a", 0, 1), Op(OperationKind.SetIfEqual, 2, 3, "b", "c", "OK"));
        AssertVerdict(Verdict.Illegal, Set("a", 0, 1), Op(OperationKind.SetIfEqual, 2, 3, "b", "a", null));
        AssertVerdict(
            Verdict.Illegal,
            Op(OperationKind.SetIfAbsent, 0, 1, "a", output: "OK"), Op(OperationKind.SetIfAbsent, 2, 3, "b", output: "OK"));
    }

    [Fact]
    public void List_elements_are_popped_once_and_in_order()
    {
        RecordedOperation[] pushes = [Op(OperationKind.Push, 0, 1, "a", output: "1"), Op(OperationKind.Push, 2, 3, "b", output: "2")];
        AssertVerdict(Verdict.Ok, [.. pushes, Get("a,b", 4, 5), Op(OperationKind.Pop, 6, 7, output: "a"), Get("b", 8, 9)]);
        AssertVerdict(Verdict.Illegal, [.. pushes, Op(OperationKind.Pop, 4, 5, output: "b")]);
        AssertVerdict(Verdict.Illegal, [.. pushes, Op(OperationKind.Pop, 4, 9, output: "a"), Op(OperationKind.Pop, 4, 9, output: "a")]);
        AssertVerdict(
            Verdict.Ok, Op(OperationKind.Push, 0, RecordedOperation.Never, "a"), Op(OperationKind.Pop, 2, 3),
            Op(OperationKind.Pop, 4, 5, output: "a"));
    }

    [Fact]
    public void Set_member_is_added_only_once()
    {
        AssertVerdict(Verdict.Ok, Op(OperationKind.Add, 0, 1, output: "1"), Op(OperationKind.Add, 2, 3, output: "0"));
        AssertVerdict(Verdict.Illegal, Op(OperationKind.Add, 0, 1, output: "1"), Op(OperationKind.Add, 2, 3, output: "1"));
    }

    [Fact]
    public void Verdict_is_unknown_when_the_search_exceeds_its_budget()
    {
        var operations = Enumerable.Range(0, 20).Select(i => Set($"v{i}", 0, 100)).Append(Get("x", 200, 201)).ToList();
        Assert.Equal(Verdict.Unknown, Checker.Check(operations, configurationsMax: 1_000));
    }

    /// <summary>Compares the checker with a brute-force search over all orders. Both verdicts must occur often.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Search_agrees_with_brute_force(ulong seed)
    {
        var random = new Prng(seed);
        var illegal = 0;
        const int histories = 1_500;
        for (var i = 0; i < histories; i++)
        {
            var history = RandomHistory(random, operations: 2 + random.Next(5));
            var expected = IsLinearizableByBruteForce(history, null, [.. new bool[history.Count]]) ? Verdict.Ok : Verdict.Illegal;
            if (expected == Verdict.Illegal)
                illegal++;
            var actual = Checker.Check(history);
            Assert.True(expected == actual, $"seed {seed}, history {i}: {actual} instead of {expected}\n{string.Join('\n', history)}");
        }

        Assert.InRange(illegal, histories / 10, histories * 9 / 10);
    }

    [Fact]
    public void Counterexample_is_short_and_not_linearizable()
    {
        var history = new List<RecordedOperation>();
        for (var i = 0; i < 100; i++)
        {
            history.Add(Set($"v{i}", (10 * i) + 1, (10 * i) + 2));
            history.Add(Get($"v{i}", (10 * i) + 3, (10 * i) + 4));
        }

        history.Add(Get("v98", 2_000, 2_001));
        var counterexample = Counterexample.Minimize(history);
        Assert.Equal(Verdict.Illegal, Checker.Check([.. counterexample]));
        Assert.InRange(counterexample.Count, 2, 4);
        Assert.Contains("Get k -> v98", Counterexample.Describe(history), StringComparison.Ordinal);
    }

    private static bool IsLinearizableByBruteForce(IReadOnlyList<RecordedOperation> history, string? value, bool[] linearized)
    {
        if (history.Where((operation, i) => !linearized[i] && !operation.IsUnknown).Any() is false)
            return true;

        for (var i = 0; i < history.Count; i++)
        {
            var mustWait = history.Where((other, j) => !linearized[j] && j != i && other.Returned < history[i].Invoked).Any();
            if (linearized[i] || mustWait || !RegisterModel.TryStep(value, history[i], out var next))
                continue;

            linearized[i] = true;
            if (IsLinearizableByBruteForce(history, next, linearized))
                return true;
            linearized[i] = false;
        }

        return false;
    }

    private static List<RecordedOperation> RandomHistory(Prng random, int operations)
    {
        var history = new List<RecordedOperation>();
        for (var i = 0; i < operations; i++)
        {
            var invoked = (long)random.Next(12);
            var returned = random.Next(6) == 0 ? RecordedOperation.Never : invoked + 1 + random.Next(8);
            var value = Values[random.Next(Values.Length)];
            history.Add(random.Next(6) switch
            {
                0 => Get(random.Next(4) == 0 ? null : value, invoked, returned),
                1 => Set(value, invoked, returned),
                2 => Op(OperationKind.Delete, invoked, returned, output: random.Next(2).ToString()),
                3 => Op(OperationKind.Increment, invoked, returned, output: (1 + random.Next(2)).ToString()),
                4 => Op(OperationKind.SetIfAbsent, invoked, returned, value, output: random.Next(2) == 0 ? "OK" : null),
                _ => Op(OperationKind.SetIfEqual, invoked, returned, value, Values[random.Next(3)], random.Next(2) == 0 ? "OK" : null),
            });
        }

        return [.. history.Where(operation => !(operation.IsUnknown && operation.Kind == OperationKind.Get))];
    }

    private static void AssertVerdict(Verdict expected, params RecordedOperation[] operations) =>
        Assert.Equal(expected, Checker.Check(operations));

    private static RecordedOperation Get(string? output, long invoked, long returned) =>
        Op(OperationKind.Get, invoked, returned, output: output);

    private static RecordedOperation Set(string value, long invoked, long returned) => Op(OperationKind.Set, invoked, returned, value);

    private static RecordedOperation Op(
        OperationKind kind, long invoked, long returned, string? input = null, string? expected = null, string? output = null) =>
        new(0, kind, "k", input, expected, output, invoked, returned);
}
