using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Security;

/// <summary>Tests that a user restricted to a key pattern cannot access other keys with any command.</summary>
public sealed class KeyPermissionTests : GatewayTestBase
{
    private const string AllowedKey = "mine:1";
    private const string Secret = "sssecret";

    /// <summary>Keys outside the user's pattern, named as in the sample requests.</summary>
    private static readonly string[] ForbiddenKeys = ["key", "other", "value"];

    /// <summary>Requests that can read keys outside the user's pattern, most of them without naming those keys.</summary>
    private static readonly string[] IndirectReads =
    [
        $"SORT {AllowedKey} BY k* GET #", $"SORT {AllowedKey} GET k*", $"SORT_RO {AllowedKey} GET k*->field",
        "XREAD STREAMS akkakv:changes 0",
        "CLIENT TRACKING ON BCAST", "CLIENT TRACKING ON BCAST PREFIX k", "WATCH key", $"WATCH {AllowedKey} key",
    ];

    private readonly RawClient _admin;

    public KeyPermissionTests()
    {
        _admin = Fixture.Connect();
        foreach (var key in ForbiddenKeys)
            Assert.Equal("OK", _admin.Do("SET", key, Secret));
        Assert.Equal("OK", _admin.Do("ACL", "SETUSER", "jim", "on", "nopass", "~mine:*", "&*", "+@all"));
    }

    public static TheoryData<bool> InAndOutOfScripts => [false, true];

    [Theory]
    [MemberData(nameof(InAndOutOfScripts))]
    public void Forbidden_key_is_rejected_in_every_key_position(bool inScript)
    {
        var jim = LogIn("jim");
        var tried = 0;
        foreach (var arguments in OneOfEach.Operations.Select(static line => line.Split(' ')))
        {
            var operation = TestCommands.FindFor(arguments);
            if (operation.Is(CommandFlags.Internal | CommandFlags.Composed) || (inScript && operation.Is(CommandFlags.NoScript)))
                continue;
            var keyIndexes = KeyIndexesOf(operation, arguments);
            foreach (var keyIndex in keyIndexes)
            {
                string[] request =
                    [.. arguments.Select((argument, i) => i == keyIndex ? "key" : keyIndexes.Contains(i) ? AllowedKey : argument)];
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
    public void Indirect_reads_and_queued_commands_cannot_access_forbidden_keys()
    {
        foreach (var request in IndirectReads)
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

    private RawClient LogIn(string user)
    {
        var client = Fixture.Connect();
        Assert.Equal("OK", client.Do("AUTH", user, "x"));
        return client;
    }

    private void AssertUntouched()
    {
        foreach (var key in ForbiddenKeys)
        {
            Assert.Equal(Secret, _admin.Do("GET", key));
            Assert.Equal("-1", _admin.Do("TTL", key));
        }
    }

    private static HashSet<int> KeyIndexesOf(Operation operation, string[] tokens)
    {
        var ranges = new ArgumentRange[tokens.Length];
        var (data, start) = (Encoding.Latin1.GetBytes(string.Concat(tokens)), 0);
        for (var i = 0; i < tokens.Length; start += tokens[i++].Length)
            ranges[i] = new ArgumentRange(start, tokens[i].Length);
        var arguments = new RequestArguments(data, ranges);
        var keyIndexes = new HashSet<int>();
        for (var i = operation.Keys.FirstIn(arguments); i > 0 && i <= operation.Keys.LastIn(arguments); i += operation.Keys.Step)
            keyIndexes.Add(i);
        if (operation.Keys.DestinationIn(arguments) is > 0 and var target)
            keyIndexes.Add(target);
        return keyIndexes;
    }
}
