namespace AkkaKv.Differential;

/// <summary>A command whose reply or effect differs between the servers.</summary>
/// <param name="Observer">The command whose replies differ: the step itself, or a read of the contents after it.</param>
/// <param name="IsKeyMissing">True if the step's first key did not exist.</param>
internal sealed record Difference(Step Step, Step Observer, Reply Expected, Reply Actual, bool IsKeyMissing = false)
{
    public bool IsInContents => !ReferenceEquals(Step, Observer);
}

/// <summary>Runs episodes on both servers and finds their differences.</summary>
internal sealed class Comparison(Connection redis, Connection akkaKv, IReadOnlySet<string> writes)
{
    /// <summary>
    /// True once the episode may have stored a small set in an unspecified order: from a large set, or by a long SADD with repetitions.
    /// </summary>
    private bool _mayDifferInOrder;

    /// <summary>Returns the differences up to the first one after which the servers hold different data.</summary>
    public List<Difference> Run(Episode episode)
    {
        Reset(episode);
        var differences = Compare(episode.Steps);
        if (CompareContents() is null && !differences.Exists(MayChangeData)) return differences;

        // Later differences may only be consequences, so find the first step after which the contents differ.
        Reset(episode);
        var result = new List<Difference>();
        foreach (var step in episode.Steps)
        {
            var own = Compare([step]);
            result.AddRange(own);
            if (!writes.Contains(step.Name) || step.HasRandomEffect || CompareContents() is not { } contents) continue;
            if (own.Count == 0) result.Add(contents with { Step = step });
            break;
        }

        return result;
    }

    private static IEnumerable<Step> ReadsOf(string key, string type) => type switch
    {
        "string" => [new(["GET", key])],
        "list" => [new(["LRANGE", key, "0", "-1"])],
        "set" => [new(["SMEMBERS", key])],
        "zset" => [new(["ZRANGE", key, "0", "-1", "WITHSCORES"])],
        "hash" => [new(["HGETALL", key]), new(["HPEXPIRETIME", key, "FIELDS", "10", "a", "b", "c", "d", "ab", "B", "1", "2", "10", ""])],
        "trietype0" => [new(["FT.SUGLEN", key])],
        "vectorset" => [new(["VRANGE", key, "-", "+"]), new(["VINFO", key])],
        _ => [new(["XINFO", "STREAM", key, "FULL", "COUNT", "0"])],
    };

    private bool MayChangeData(Difference difference) =>
        writes.Contains(difference.Step.Name) && !(difference.Expected.IsError && difference.Actual.IsError);

    private void Reset(Episode episode)
    {
        _mayDifferInOrder = false;
        foreach (var server in (Connection[])[redis, akkaKv]) server.Pipeline([["HELLO", episode.IsResp3 ? "3" : "2"], ["FLUSHALL"]]);
    }

    private List<Difference> Compare(IReadOnlyList<Step> steps)
    {
        static IEnumerable<IReadOnlyList<string>> Probes(Step step) =>
            step.ListedKeys.Select(key => new[] { "OBJECT", "ENCODING", key })
                .Prepend(["EXISTS", step.Arguments.ElementAtOrDefault(1) ?? ""]);

        var expected = new Queue<Reply>(redis.Pipeline([.. steps.SelectMany(step => Probes(step).Concat(step.Requests))]));
        var actual = new Queue<Reply>(akkaKv.Pipeline([.. steps.SelectMany(step => step.Requests)]));
        var differences = new List<Difference>();
        foreach (var step in steps)
        {
            var isKeyMissing = expected.Dequeue().Text == "0";
            var encodings = step.ListedKeys.Select(_ => expected.Dequeue()).Where(reply => !reply.IsNull).Select(reply => reply.Text)
                .ToList();
            _mayDifferInOrder |= step.Name.EndsWith("STORE", StringComparison.Ordinal) && encodings.Contains("hashtable");
            _mayDifferInOrder |= step is { Name: "SADD", Arguments.Count: > 2 + 128 };
            var (left, right) = Normalizer.Normalize(
                step, _mayDifferInOrder ? [] : encodings, KnownDifferences.Mask(step, step.TakeReply(expected)),
                KnownDifferences.Mask(step, step.TakeReply(actual)));
            if (left.ToString() != right.ToString()) differences.Add(new Difference(step, step, left, right, isKeyMissing));
        }

        return differences;
    }

    /// <summary>Compares every key of the two databases that episodes use.</summary>
    private Difference? CompareContents()
    {
        var reads = new List<Step>();
        foreach (var database in (string[])["1", "0"])
        {
            var keys = redis.Pipeline([["SELECT", database], ["KEYS", "*"]])[1].Items!.Select(key => key.Text).ToList();
            var types = redis.Pipeline([.. keys.Select(key => new[] { "TYPE", key })]);
            reads.AddRange(new Step(["SELECT", database]), new Step(["DBSIZE"]));
            reads.AddRange(keys.Zip(types).SelectMany(key => ReadsOf(key.First, key.Second.Text).Append(new(["PEXPIRETIME", key.First]))));
        }

        return Compare(reads).FirstOrDefault();
    }
}
