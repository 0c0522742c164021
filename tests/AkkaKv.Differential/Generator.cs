using System.Globalization;

namespace AkkaKv.Differential;

/// <summary>
/// Turns a seed into an episode: commands that create data, then commands of one group, some of them deliberately malformed.
/// </summary>
internal sealed class Generator
{
    private const int CommandsPerEpisode = 25;

    /// <summary>One key of every type, for the commands that meet a key of the wrong type.</summary>
    private static readonly string[] Fixture =
    [
        "SET str1 abc", "RPUSH list1 a", "SADD set1 1", "HSET hash1 a 1", "ZADD zset1 1 1", "XADD stream1 0-1 a 1",
    ];

    private readonly List<CommandGroup> _groups;

    public Generator() => _groups = CommandGroup.ReadAll(line => Names.Add(new Step(line.Split(' ')).Name));

    /// <summary>The commands that have a template.</summary>
    public HashSet<string> Names { get; } = [];

    public IEnumerable<string> Groups => _groups.Select(group => group.Name);

    /// <summary>Generates no more episodes of these groups.</summary>
    public void Omit(IReadOnlyCollection<string> groups) => _groups.RemoveAll(group => groups.Contains(group.Name));

    public Episode Generate(int seed)
    {
        var random = new Random(seed);
        var group = random.Pick([.. _groups.SelectMany(group => group.Commands.Select(_ => group))]);
        var isResp3 = random.Next(2) == 0;

        // RESP2 flattens a script's map in the order of a Lua table, which leaves nothing to compare.
        Via[] routes = [Via.Direct, Via.Direct, Via.Direct, Via.Transaction, Via.Script, isResp3 ? Via.Resp3Script : Via.Script];
        var steps = Fixture.Select(line => new Step(line.Split(' '))).ToList();
        steps.AddRange(group.Setup.Select(template => new Step(template.Generate(random))));
        for (var i = 0; i < CommandsPerEpisode; i++)
        {
            var arguments = random.Pick(group.Commands).Generate(random);
            var isMutated = random.Next(5) == 0;
            if (isMutated) Mutate(arguments, random);
            var step = new Step(arguments, random.Pick(routes));
            if (DependsOnTiming(step) || GetsTwoReplies(step)) continue;

            // A malformed timeout may block forever, except inside a transaction.
            steps.Add(isMutated && MayBlock(step) ? step with { Via = Via.Transaction } : step);
            if (!step.HasRandomEffect) continue;
            if (!step.Has("~")) steps.Add(new Step([step.Name == "SPOP" ? "SCARD" : "XLEN", arguments[1]]));
            steps.Add(new Step(["DEL", arguments[1]]));
        }

        return new Episode(group.Name, isResp3, steps);
    }

    private static void Mutate(List<string> arguments, Random random)
    {
        var at = random.Next(1, arguments.Count + 1);
        var kind = at == arguments.Count ? 0 : random.Next(6);
        if (kind == 0) arguments.Insert(at, random.Pick(Values.Junk));
        else if (kind == 1) arguments.RemoveAt(at);
        else if (kind == 2) arguments.RemoveRange(at, arguments.Count - at);
        else if (kind == 3) arguments[at] = arguments[at].ToLowerInvariant();
        else arguments[at] = random.Pick(Values.Junk);
    }

    private static bool MayBlock(Step step) => step.Name is ['B', 'L' or 'R' or 'Z', ..] || step.Has("BLOCK");

    /// <summary>Redis 8.8.0 sends both the old value and an error for SET GET with a malformed digest.</summary>
    private static bool GetsTwoReplies(Step step) =>
        step.Name == "SET" && step.Has("GET")
        && step.ValuesOf("IFDEQ").Concat(step.ValuesOf("IFDNE")).Any(digest => digest.Length != 16);

    /// <summary>True if a mutation has moved a small number into the position of a duration, which could end mid-episode.</summary>
    private static bool DependsOnTiming(Step step)
    {
        var position = step.Name switch
        {
            "EXPIRE" or "PEXPIRE" or "HEXPIRE" or "HPEXPIRE" or "SETEX" or "PSETEX" or "RESTORE" => 2,
            "XCLAIM" or "XAUTOCLAIM" => 4,
            _ => 0,
        };
        return step.Arguments.Index().Skip(1).Any(argument =>
            (argument.Index == position || step.Arguments[argument.Index - 1].ToUpperInvariant() is "EX" or "PX" or "IDLE" or "CLAIM")
            && long.TryParse(argument.Item, CultureInfo.InvariantCulture, out var duration) && duration is > 0 and < 100_000);
    }
}

/// <summary>Commands that both servers run, starting from an empty store.</summary>
internal sealed record Episode(string Group, bool IsResp3, IReadOnlyList<Step> Steps);
