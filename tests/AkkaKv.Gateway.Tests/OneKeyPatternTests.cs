using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Resp;
using AkkaKv.TestSupport;

namespace AkkaKv.Gateway.Tests;

/// <summary>A user who may do everything with some keys, and every command there is: none gets him to others.</summary>
public sealed class OneKeyPatternTests : IDisposable
{
    private const string Mine = "mine:1";
    private const string Secret = "sssecret";

    /// <summary>Keys of others, as the requests name them.</summary>
    private static readonly string[] Others = ["key", "other", "value"];

    /// <summary>Those of a request that make a command read keys which it does not name.</summary>
    private static readonly string[] AboutAll =
    [
        $"SORT {Mine} BY k* GET #", $"SORT {Mine} GET k*", $"SORT_RO {Mine} GET k*->field", "XREAD STREAMS akkakv:changes 0",
        "CLIENT TRACKING ON BCAST", "CLIENT TRACKING ON BCAST PREFIX k", "WATCH key", $"WATCH {Mine} key",
    ];

    private readonly GatewayFixture _fixture = new();
    private readonly RawClient _admin;

    public OneKeyPatternTests()
    {
        _admin = _fixture.Connect();
        foreach (var key in Others)
            Assert.Equal("OK", _admin.Do("SET", key, Secret));
        Assert.Equal("OK", _admin.Do("ACL", "SETUSER", "joe", "on", "nopass", "~mine:*", "&*", "+@all", "-@dangerous"));
        Assert.Equal("OK", _admin.Do("ACL", "SETUSER", "jim", "on", "nopass", "~mine:*", "&*", "+@all"));
    }

    public static TheoryData<bool> InAndOutOfScripts => [false, true];

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [MemberData(nameof(InAndOutOfScripts))]
    public void No_command_takes_a_key_of_others_in_any_of_its_places(bool inScript)
    {
        var jim = LogIn("jim");
        var tried = 0;
        foreach (var words in OneOfEach.Operations.Select(static line => line.Split(' ')))
        {
            var operation = TestCommands.FindFor(words);
            if (operation.Is(CommandFlags.Internal | CommandFlags.Composed) || (inScript && operation.Is(CommandFlags.NoScript)))
                continue;
            var places = PlacesOf(operation, words);
            foreach (var place in places)
            {
                string[] request = [.. words.Select((word, i) => i == place ? "key" : places.Contains(i) ? Mine : word)];
                if (inScript)
                    request = ["EVAL", "return redis.call(unpack(ARGV))", "0", .. request];
                var reply = jim.Do(request);
                var isRefused = reply.StartsWith("-NOPERM No permissions to access a key", StringComparison.Ordinal);
                Assert.True(isRefused, $"{string.Join(' ', request)}: {reply}");
                tried++;
            }
        }

        Assert.InRange(tried, 150, 1000);
        AssertUntouched();
    }

    [Fact]
    public void Nothing_that_reads_more_than_it_names_is_allowed_also_not_in_a_transaction()
    {
        foreach (var request in AboutAll)
        {
            var jim = LogIn("jim");
            var reply = jim.Do(request.Split(' '));
            Assert.True(reply.StartsWith("-NOPERM", StringComparison.Ordinal) || reply.Contains("insufficient ACL"), $"{request}: {reply}");
        }

        var inTransaction = LogIn("jim");
        Assert.Equal("OK", inTransaction.Do("MULTI"));
        Assert.StartsWith("-NOPERM", inTransaction.Do("GET", "key"), StringComparison.Ordinal);
        Assert.StartsWith("-EXECABORT", inTransaction.Do("EXEC"), StringComparison.Ordinal);
        AssertUntouched();
    }

    /// <summary>Whatever stands behind them, nobody learns a value. (SCAN and RANDOMKEY tell names, as in Redis.)</summary>
    [Fact]
    public void No_command_without_keys_tells_or_changes_what_others_have()
    {
        foreach (var command in CommandTable.AllWithSubcommands)
        {
            if (command.Keys.First > 0 || command is LocalCommand { Subcommands.IsEmpty: false })
                continue;
            var joe = LogIn("joe");
            string[] request = [.. command.Name.Split('|'), .. Enumerable.Repeat("key", Math.Abs(command.Arity))];
            joe.Send(Wire(request[..Math.Max(Math.Abs(command.Arity), command.Name.Split('|').Length)]) + Wire("QUIT"));
            Assert.DoesNotContain(Secret, joe.ReadToEnd(), StringComparison.Ordinal);
        }

        AssertUntouched();
    }

    private RawClient LogIn(string user)
    {
        var client = _fixture.Connect();
        Assert.Equal("OK", client.Do("AUTH", user, "x"));
        return client;
    }

    private void AssertUntouched()
    {
        foreach (var key in Others)
        {
            Assert.Equal(Secret, _admin.Do("GET", key));
            Assert.Equal("-1", _admin.Do("TTL", key));
        }
    }

    private static HashSet<int> PlacesOf(Operation operation, string[] words)
    {
        var ranges = new ArgumentRange[words.Length];
        var (data, start) = (Encoding.Latin1.GetBytes(string.Concat(words)), 0);
        for (var i = 0; i < words.Length; start += words[i++].Length)
            ranges[i] = new ArgumentRange(start, words[i].Length);
        var arguments = new RequestArguments(data, ranges);
        var places = new HashSet<int>();
        for (var i = operation.Keys.FirstIn(arguments); i > 0 && i <= operation.Keys.LastIn(arguments); i += operation.Keys.Step)
            places.Add(i);
        if (operation.Keys.DestinationIn(arguments) is > 0 and var target)
            places.Add(target);
        return places;
    }

    private static string Wire(params string[] words) =>
        $"*{words.Length}\r\n" + string.Concat(words.Select(static word => $"${word.Length}\r\n{word}\r\n"));
}
