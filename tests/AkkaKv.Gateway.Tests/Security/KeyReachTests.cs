using AkkaKv.Core;

namespace AkkaKv.Gateway.Tests.Security;

/// <summary>Tests who may reach keys without naming them, and that such access ends with the permission for it (rule R39).</summary>
public sealed class KeyReachTests : GatewayTestBase
{
    private const string NoKey = "-NOPERM No permissions to access a key";
    private const string NoIndex = "-NOPERM User does not have the required permissions for all keys of the index";

    private readonly RawClient _admin;

    public KeyReachTests()
    {
        _admin = Fixture.Connect();
        Require(_admin, "FT.CREATE docs PREFIX 2 a: b: SCHEMA text TEXT", "HSET a:1 text x", "HSET a:2 text y", "HSET b:1 text z");
    }

    [Theory]
    [InlineData(true, "+@all", "~*")]
    [InlineData(true, "+@read", "%R~*")]
    [InlineData(true, "+@read", "~akkakv:changes")]
    [InlineData(true, "+@read", "~akkakv:*", "%R~akkakv:changes")]
    [InlineData(true, "+@all", "~akkakv:*", "(+@stream %R~akkakv:changes)")]
    [InlineData(false, "+@all", "~akkakv:*")]
    [InlineData(false, "+@all", "~*changes")]
    [InlineData(false, "+@all", "~akkakv:changes*")]
    [InlineData(false, "+@all", "~akkakv:*", "%W~akkakv:changes", "%W~*")]
    [InlineData(false, "+@all", "~akkakv:*", "(+get ~*)", "(+get ~akkakv:changes)")]
    public void Change_stream_needs_all_keys_or_its_own_name(bool isAllowed, params string[] rules)
    {
        var user = LogIn(rules);

        foreach (var request in new[] { "XREAD STREAMS akkakv:changes 0", "XRANGE akkakv:changes - +", "XINFO STREAM akkakv:changes" })
        {
            Assert.Equal(isAllowed, user.Do(request.Split(' ')) != NoKey);
            Assert.Equal(
                isAllowed ? "OK" : "User app has no permissions to access the 'akkakv:changes' key",
                _admin.Do(["ACL", "DRYRUN", "app", .. request.Split(' ')]));
        }
    }

    [Theory]
    [InlineData(true, true, "+@all", "~a:*", "~b*")]
    [InlineData(true, true, "+@all", "%R~a:*", "%R~b:*", "%W~*")]
    [InlineData(true, true, "+@connection", "(+@search ~*)")]
    [InlineData(true, false, "+@all", "%R~*", "(+del ~*)")]
    [InlineData(true, false, "(+@search %R~*)", "(+@search %W~*)")]
    [InlineData(false, false, "+@all", "~mine:*", "(+exists ~*)")]
    [InlineData(false, false, "(+@search ~a:*)", "(+@search ~b:*)")]
    public void One_selector_must_allow_a_command_and_all_keys_of_its_index(bool maySearch, bool mayDelete, params string[] rules)
    {
        var user = LogIn(rules);

        Assert.Equal(maySearch, user.Do("FT.SEARCH", "docs", "*") != NoIndex);
        Assert.Equal(mayDelete ? "OK" : NoIndex, user.Do("FT.DROPINDEX", "docs", "DD"));
        Assert.Equal(mayDelete ? "0" : "3", _admin.Do("DBSIZE"));
    }

    /// <summary>A server of 0.4.0 applies the same entry, and must reach the same result.</summary>
    [Fact]
    public void Below_level_8_only_reads_outside_the_log_need_one_selector()
    {
        using var fixture = new GatewayFixture(level: FeatureLevel.V7);
        var client = fixture.Connect();
        Require(client, "FT.CREATE docs PREFIX 1 a: SCHEMA text TEXT");
        client.Require("ACL", "SETUSER", "app", "on", "nopass", "+@all", "(+exists ~a:*)");
        client.Require("AUTH", "app", "any");

        Assert.Equal([NoIndex, "+OK"], client.Ask("FT.SEARCH docs *", "FT.DROPINDEX docs DD"));
    }

    [Fact]
    public void Cursor_ends_when_its_selector_loses_the_keys()
    {
        var user = LogIn("+@all", "~a:*", "~b:*", "(+exists ~*)");
        var cursor = $"{user.Require("FT.AGGREGATE", "docs", "*", "LOAD", "*", "WITHCURSOR", "COUNT", "1").Items[1].Integer}";
        user.Require("FT.CURSOR", "READ", "docs", cursor);

        Require(_admin, "ACL SETUSER app resetkeys ~a:*");

        Assert.Equal($"-Cursor not found, id: {cursor}", user.Do("FT.CURSOR", "READ", "docs", cursor));
    }

    [Fact]
    public void Blocked_reader_of_the_change_stream_gets_nothing_after_it_loses_the_grant()
    {
        var user = Fixture.SendAndBlock("XREAD BLOCK 0 STREAMS akkakv:changes $", LogIn("+@all", "~akkakv:*", "~akkakv:changes"));

        Require(_admin, "ACL SETUSER app resetkeys ~akkakv:*", "SET secret value");

        Assert.Equal(NoKey, user.Read().ToString());
    }

    [Theory]
    [InlineData("BCAST PREFIX a:", "resetkeys ~b:*", false)]
    [InlineData("BCAST PREFIX a:", "resetkeys ~b:*", true)]
    [InlineData("BCAST PREFIX a:", "-client|tracking", false)]
    [InlineData("NOLOOP", "resetkeys ~b:*", false)]
    [InlineData("NOLOOP", "resetkeys ~b:*", true)]
    public void Tracking_client_is_disconnected_instead_of_being_told_of_a_key_that_it_has_lost(string mode, string change, bool redirects)
    {
        var user = LogIn("+@all", "~a:*", "~b:*");
        var receiver = redirects ? Fixture.Connect() : user;
        receiver.Require("HELLO", "3");
        var redirect = redirects ? $" REDIRECT {receiver.Do("CLIENT", "ID")}" : "";
        Require(user, $"CLIENT TRACKING ON {mode}{redirect}", "HLEN a:1", "HLEN a:2");
        Require(_admin, "ACL SETUSER app >another-password ~c:*", "DEL a:1");
        Assert.Contains("a:1", receiver.Read().ToString(), StringComparison.Ordinal);

        Require(_admin, $"ACL SETUSER app {change}", "DEL a:2");

        Assert.Equal("", user.ReadToEnd());
        if (redirects)
            Assert.Equal("PONG", receiver.Do("PING"));
    }

    [Fact]
    public void Monitor_is_disconnected_when_its_user_loses_the_command()
    {
        var user = LogIn("+@all");
        Require(user, "MONITOR");

        Require(_admin, "ACL SETUSER app -monitor");
        Require(_admin, "SET secret value");

        Assert.DoesNotContain("secret", user.ReadToEnd(), StringComparison.Ordinal);
    }

    private static void Require(RawClient client, params string[] lines) =>
        client.RequireAll([.. lines.Select(static line => line.Split(' '))]);

    private RawClient LogIn(params string[] rules)
    {
        _admin.Require(["ACL", "SETUSER", "app", "on", "nopass", .. rules]);
        var client = Fixture.Connect();
        client.Require("AUTH", "app", "any");
        return client;
    }
}
