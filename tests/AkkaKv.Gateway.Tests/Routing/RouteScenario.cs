using System.Text;
using System.Text.RegularExpressions;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Tests.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Routing;

/// <summary>One request of a scenario, and the replies that it gets when it is sent alone.</summary>
/// <param name="Command">Null for a request that only prepares data, or is unknown. Such a request is always sent as it is.</param>
internal sealed record RouteStep(string[] Request, CommandSpec? Command, List<RespValue> Replies, bool UsedThreadPool);

/// <summary>The requests that exercise one command: its example, at a small or a large size.</summary>
internal sealed partial record RouteScenario(string Name, List<RouteStep> Steps)
{
    /// <summary>A user that may do everything that the scenarios do, but whose permissions must still be checked.</summary>
    public const string RestrictedUser = "restricted";

    /// <summary>A large value has this many elements, which together exceed <see cref="ReadSet.InlineBytesMax"/>.</summary>
    private const int ElementCount = 300;
    private const int ElementBytes = 900;

    private static readonly string[] Elements = [.. Enumerable.Range(0, ElementCount).Select(i => $"x{i}".PadRight(ElementBytes, '.'))];
    private static readonly string LongValue = string.Concat(Elements);

    private static readonly Lazy<List<RouteScenario>> RecordedSmall = new(static () => Record(isLarge: false));

    /// <summary>The scenarios at the small size, which are recorded once.</summary>
    public static List<RouteScenario> Small => RecordedSmall.Value;

    /// <summary>Starts a gateway whose clock stands still, so that replies do not depend on when a request arrives.</summary>
    public static GatewayFixture StartGateway()
    {
        var fixture = new GatewayFixture();
        fixture.Replica.UnixMilliseconds = 4_000_000_000_000;
        using var client = new ProcessorClient(fixture.Context);
        Assert.Equal("OK", client.Execute(["ACL", "SETUSER", RestrictedUser, "on", "nopass", "+@all", "~*", "&?*", "&news.*"])[0].Text);
        Assert.False(fixture.Context.UsersMonitor.Users.Find(RestrictedUser)!.IsUnrestricted);
        return fixture;
    }

    /// <summary>
    /// Runs all examples, one request at a time, and records their replies. At the large size, every key is enlarged as soon as it exists,
    /// and a command whose last arguments may repeat is sent again with more than <see cref="ReadSet.InlineKeysMax"/> of them.
    /// </summary>
    public static List<RouteScenario> Record(bool isLarge)
    {
        using var fixture = StartGateway();
        using var observer = new ProcessorClient(fixture.Context);
        var scenarios = new List<RouteScenario>();
        foreach (var (name, lines) in ExampleTests.Examples)
        {
            using var client = new ProcessorClient(fixture.Context);
            var (scenario, enlarged) = (new RouteScenario(name, []), new HashSet<string>());
            scenario.Add(client, ["FLUSHALL"], isPreparation: true);
            foreach (var line in lines.Where(static line => line.StartsWith("> ", StringComparison.Ordinal)))
            {
                foreach (var key in isLarge ? observer.Execute(["KEYS", "*"])[0].Items : [])
                {
                    if (enlarged.Add(key.Text) && Enlargement(observer, key.Text, name) is { } request)
                        scenario.Add(client, request, isPreparation: true);
                }

                scenario.Add(client, Split(line[2..]), isPreparation: false);
            }

            if (isLarge)
                scenario.AddLongRequest(client);
            scenarios.Add(scenario);
        }

        return scenarios;
    }

    /// <summary>Records the steps of requests that are not among the examples.</summary>
    public static List<RouteStep> StepsOf(string[] lines)
    {
        using var fixture = StartGateway();
        using var client = new ProcessorClient(fixture.Context);
        var scenario = new RouteScenario("", []);
        foreach (var line in lines)
            scenario.Add(client, Split(line), isPreparation: false);
        return scenario.Steps;
    }

    /// <summary>Returns true if a step sends the command that the scenario is named after.</summary>
    public bool IsSubject(RouteStep step) => Name.Replace(' ', '|').Equals(step.Command?.Name, StringComparison.OrdinalIgnoreCase);

    /// <summary>Repeats the example up to its command, which gets many arguments. The keys stay small to bound the reply.</summary>
    private void AddLongRequest(ProcessorClient client)
    {
        if (Steps.Find(IsSubject) is not { } subject || WithManyArguments(subject) is not { } request || client.State.IsClosing)
            return;
        if (!client.State.IsSubscriber)
        {
            var earlier = Steps.TakeWhile(step => step != subject).Where(static step => step.Command is not null).ToList();
            Add(client, ["FLUSHALL"], isPreparation: true);
            earlier.ForEach(step => Add(client, step.Request, isPreparation: false));
        }

        Add(client, request, isPreparation: false);
    }

    private void Add(ProcessorClient client, string[] request, bool isPreparation)
    {
        var owned = new OwnedArguments();
        foreach (var argument in request)
            owned.Add(Encoding.Latin1.GetBytes(argument));
        var command = isPreparation ? null : CommandTable.Find(owned.Arguments);
        var before = client.ThreadPoolSteps;
        var replies = client.Execute(request);
        Assert.False(isPreparation && replies[0].IsError, $"{Name}: {request[0]}: {replies[0]}");
        Steps.Add(new RouteStep(request, command, replies, client.ThreadPoolSteps > before));
    }

    private static string[] Split(string line)
    {
        var bytes = Encoding.Latin1.GetBytes(line + "\r\n");
        var parser = new RequestParser(new RespLimits(BulkBytesMax: int.MaxValue, RequestBytesMax: int.MaxValue));
        Assert.Equal(RequestStatus.Complete, parser.Read(bytes, out _));
        var arguments = parser.Arguments(bytes);
        var request = new string[arguments.Count];
        for (var i = 0; i < request.Length; i++)
            request[i] = Encoding.Latin1.GetString(arguments[i]);
        return request;
    }

    /// <summary>Returns a request that makes a key large; null for a counter, which must remain a number.</summary>
    private static string[]? Enlargement(ProcessorClient observer, string key, string scenario)
    {
        switch (observer.Execute(["TYPE", key])[0].Text)
        {
            case "list":
                return ["RPUSH", key, .. Elements];
            case "set":
                return ["SADD", key, .. Elements];
            case "hash":
                return ["HSET", key, .. Elements.SelectMany(static field => new[] { field, "1" })];
            case "stream":
                return ["XADD", key, "1-*", .. Elements];
            case "zset":
                var score = observer.Execute(["ZRANGE", key, "0", "0", "WITHSCORES"])[0].Items[1].Text;
                return ["ZADD", key, .. Elements.SelectMany(member => new[] { score, member })];
            case "ReJSON-RL":
                return ["JSON.ARRAPPEND", key, "$.tags", .. Elements.Select(static element => $"\"{element}\"")];
            case "MBbloom--":
                return ["BF.MADD", key, .. Elements];
            case "MBbloomCF":
                return ["CF.INSERT", key, "ITEMS", .. Elements];
            case "CMSk-TYPE":
                return ["CMS.INCRBY", key, .. Elements.SelectMany(static item => new[] { item, "1" })];
            case "TopK-TYPE":
                return ["TOPK.ADD", key, LongValue]; // Many items would collide, with random results.
            case "trietype0":
                return ["FT.SUGADD", key, "peach", "1", "PAYLOAD", LongValue];
            case "vectorset":
                return ["VADD", key, "VALUES", "2", "-1", "-1", "x", "SETATTR", LongValue];
            case "TDIS-TYPE":
                return ["TDIGEST.ADD", key, .. Enumerable.Range(0, 5000).Select(static i => $"{i}")];
        }

        var value = observer.Execute(["GET", key])[0].Text;
        return value.StartsWith("HYLL", StringComparison.Ordinal) ? ["PFADD", key, .. Enumerable.Range(0, 5000).Select(static i => $"{i}")]
            : scenario[..Math.Min(4, scenario.Length)] is "INCR" or "DECR" ? null
            : ["APPEND", key, scenario == "LCS" ? Elements[0] : LongValue]; // LCS takes quadratic time.
    }

    private static string[]? WithManyArguments(RouteStep step)
    {
        if (RepeatedArguments().Match(step.Command!.Syntax) is not { Success: true } match)
            return null;
        var count = match.Groups[1].Value.Split(' ').Length;
        return count >= step.Request.Length
            ? null
            : [.. step.Request, .. Enumerable.Repeat(step.Request[^count..], ReadSet.InlineKeysMax).SelectMany(static group => group)];
    }

    [GeneratedRegex(@"\[([^\[\]]+) \.\.\.\]+$")]
    private static partial Regex RepeatedArguments();
}
