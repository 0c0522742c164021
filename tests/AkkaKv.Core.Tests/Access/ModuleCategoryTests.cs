using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Access;

/// <summary>The categories that servers below level 6 do not know.</summary>
public sealed class ModuleCategoryTests
{
    [Theory]
    [InlineData("+@json")]
    [InlineData("+@search")]
    [InlineData("-@TDigest")]
    [InlineData("+@read,bloom")]
    [InlineData("(~a +@cms -@all)")]
    public void Rule_is_refused_below_level_6_as_an_unknown_category_is(string rule)
    {
        var unknown = rule.Replace("@", "@x", StringComparison.Ordinal);
        string SetUser(int level, string text) => TestLog.AtLevel(level).Do("ACL", "SETUSER", "#", "ada", text);

        Assert.Equal("OK", SetUser(FeatureLevel.V6, rule));
        Assert.Equal(SetUser(FeatureLevel.V5, unknown).Replace(unknown, rule, StringComparison.Ordinal), SetUser(FeatureLevel.V5, rule));
        Assert.StartsWith("-ERR", SetUser(FeatureLevel.V5, rule), StringComparison.Ordinal);
        Assert.NotNull(UserArgument.Decode(TestLog.Bytes($"user ada {rule}"), Features.V5, out _));
    }

    [Fact]
    public void Configured_user_reaches_older_servers_with_the_same_permissions()
    {
        Assert.Null(UserList.Read("user ada on ~* +@read +json.set -@json +json.get +@bloom -bf.reserve", out var users));

        Assert.Null(UserArgument.Decode(UserArgument.Encode(users, Features.V5), Features.V5, out var decoded));
        Assert.Equal(AllowedFor(users), AllowedFor(decoded));
        Assert.Equal(["json.get"], AllowedFor(decoded).Where(static name => name.StartsWith("json", StringComparison.Ordinal)));
    }

    private static List<string> AllowedFor(UserList users) =>
    [
        .. OperationTable.All
            .Where(command => users.Find("ada")!.Selectors[0].Commands.Last(rule => rule.Matches(command, default)).IsAllowed)
            .Select(static command => command.Name),
    ];
}
