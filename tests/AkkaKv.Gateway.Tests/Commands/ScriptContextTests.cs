using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Access;

namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>Scripts see the configured permissions of their user and the subscribers of their client's server.</summary>
public sealed class ScriptContextTests
{
    private const string Call = "return redis.call(unpack(ARGV))";
    private const string NoKeyPermission = "-NOPERM No permissions to access a key";

    [Theory]
    [InlineData("joe")]
    [InlineData("default")]
    public void A_configured_user_has_its_permissions_in_every_kind_of_script(string name)
    {
        using var fixture = new GatewayFixture(settings => settings with { Users = UsersWith(name) });
        var (admin, user) = (fixture.Connect(), fixture.Connect());
        admin.Run("AUTH admin x => OK");
        user.Run($"AUTH {name} secret => OK");
        Assert.Equal("lib", admin.Do(
            "FUNCTION", "LOAD", "#!lua name=lib\nlocal function call(_, args) return redis.call(unpack(args)) end\n"
            + "redis.register_function('write', call)\n"
            + "redis.register_function{function_name='read', callback=call, flags={'no-writes'}}"));
        var hash = admin.Do("SCRIPT", "LOAD", Call);
        Assert.Equal("OK", user.Do("EVAL", Call, "0", "SET", "a", "1"));

        string[][] scripts =
            [["EVAL", Call], ["EVAL_RO", Call], ["EVALSHA", hash], ["EVALSHA_RO", hash], ["FCALL", "write"], ["FCALL_RO", "read"]];
        foreach (var script in scripts)
        {
            Assert.Equal("1", user.Do([.. script, "0", "GET", "a"]));
            Assert.StartsWith(NoKeyPermission, user.Do([.. script, "0", "GET", "b"]), StringComparison.Ordinal);
            user.Run("MULTI => OK");
            user.Do([.. script, "0", "GET", "a"]);
            user.Do([.. script, "0", "GET", "b"]);
            Assert.StartsWith("[1, " + NoKeyPermission, user.Do("EXEC"), StringComparison.Ordinal);
        }

        var passwordHash = Encoding.ASCII.GetBytes(User.HashOf("secret"u8));
        Assert.DoesNotContain(fixture.Replica.Entries, entry => entry.Payload.Span.IndexOf(passwordHash) >= 0);
        fixture.AssertLogIsValidAt(FeatureLevel.V3);

        admin.Run($"ACL SETUSER {name} resetkeys ~b => OK");
        Assert.StartsWith(NoKeyPermission, user.Do("EVAL", Call, "0", "GET", "a"), StringComparison.Ordinal);
        Assert.Equal("nil", user.Do("EVAL", Call, "0", "GET", "b"));
    }

    [Fact]
    public void Publish_in_a_script_returns_the_subscriber_count()
    {
        using var fixture = new GatewayFixture();
        var client = fixture.Connect();
        foreach (var subscription in new[] { "SUBSCRIBE news", "SUBSCRIBE news", "PSUBSCRIBE n*", "SSUBSCRIBE news" })
            fixture.Connect().Do(subscription.Split(' '));

        Assert.Equal("3", client.Do("EVAL", "return redis.call('publish', KEYS[1], 'm')", "1", "news"));
        Assert.Equal("3", client.Do("EVAL", Call, "0", "PUBLISH", "news", "m"));
        Assert.Equal("1", client.Do("EVAL", Call, "0", "PUBLISH", "notes", "m"));
        Assert.Equal("1", client.Do("EVAL", Call, "0", "SPUBLISH", "news", "m"));
        Assert.Equal("0", client.Do("EVAL", Call, "0", "SPUBLISH", "notes", "m"));
        Assert.Equal("0", client.Do("EVAL", Call, "0", "PUBLISH", "other", "m"));
        fixture.AssertLogIsValidAt(FeatureLevel.V3);
    }

    [Fact]
    public void A_queued_script_counts_the_subscribers_at_exec()
    {
        using var fixture = new GatewayFixture();
        var (client, subscriber) = (fixture.Connect(), fixture.Connect());
        client.Run("MULTI => OK", "SELECT 1 => QUEUED", "SET a 1 => QUEUED");
        client.Do("EVAL", Call, "0", "PUBLISH", "news", "m");
        client.Do("EVAL", Call, "0", "INCR", "a");
        subscriber.Do("SUBSCRIBE", "news");
        client.Run("EXEC => [OK, OK, 1, 2]");
        Assert.Equal("[message, news, m]", subscriber.Read().ToString());
    }

    [Fact]
    public void Subscribers_of_other_channels_add_nothing_to_the_log()
    {
        using var fixture = new GatewayFixture();
        var client = fixture.Connect();
        client.Do("EVAL", Call, "0", "PUBLISH", "news", "m");
        fixture.Connect().Do("SUBSCRIBE", "other");
        client.Do("EVAL", Call, "0", "PUBLISH", "news", "m");
        Assert.Equal(fixture.Replica.Entries[^2].Payload.Length, fixture.Replica.Entries[^1].Payload.Length);
    }

    [Fact]
    public void Below_level_3_the_log_has_the_released_format()
    {
        using var fixture = new GatewayFixture(settings => settings with { Users = UsersWith("joe") }, level: FeatureLevel.V2);
        var (client, user) = (fixture.Connect(), fixture.Connect());
        fixture.Connect().Do("SUBSCRIBE", "news");
        Assert.Equal("0", client.Do("EVAL", Call, "0", "PUBLISH", "news", "m"));
        user.Run("AUTH joe secret => OK");
        Assert.StartsWith("-NOPERM", user.Do("EVAL", Call, "0", "GET", "a"), StringComparison.Ordinal);
        fixture.AssertLogIsValidAt(FeatureLevel.V2);
    }

    private static UserList UsersWith(string name)
    {
        Assert.Null(UserList.Read($"user admin on nopass ~* &* +@all\nuser {name} on >secret ~a* +@all -@dangerous", out var users));
        return users;
    }
}
