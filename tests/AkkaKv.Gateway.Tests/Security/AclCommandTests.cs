using AkkaKv.Core.Access;

namespace AkkaKv.Gateway.Tests.Security;

/// <summary>Tests ACL authentication and permissions through the gateway.</summary>
public sealed class AclCommandTests
{
    [Fact]
    public void User_can_run_only_what_its_ACL_allows()
    {
        using var fixture = new GatewayFixture();
        var (admin, joe) = (fixture.Connect(), fixture.Connect());
        Assert.Equal("OK", admin.Do("ACL", "SETUSER", "joe", "on", ">pw", "~a*", "&news", "+@all", "-@dangerous", "(+get", "~b)"));
        Assert.Equal("-WRONGPASS invalid username-password pair or user is disabled.", joe.Do("AUTH", "joe", "no"));
        Assert.Equal("OK", joe.Do("AUTH", "joe", "pw"));
        Assert.Equal("joe", joe.Do("ACL", "WHOAMI"));
        Assert.Equal("OK", joe.Do("SET", "a", "1"));
        Assert.Equal("nil", joe.Do("GET", "b"));
        Assert.Equal("-NOPERM No permissions to access a key", joe.Do("SET", "b", "1"));
        Assert.Equal("-NOPERM User joe has no permissions to run the 'flushall' command", joe.Do("FLUSHALL"));
        Assert.Equal("-NOPERM User joe has no permissions to run the 'config|set' command", joe.Do("CONFIG", "SET", "timeout", "5"));
        Assert.Equal("-NOPERM User joe has no permissions to run the 'acl|setuser' command", joe.Do("ACL", "SETUSER", "joe", "+@all"));
        Assert.Equal("-NOPERM No permissions to access a channel", joe.Do("PUBLISH", "other", "x"));
        Assert.Equal("-NOPERM No permissions to access a channel", joe.Do("PSUBSCRIBE", "n*"));
        Assert.Equal("-NOPERM No permissions to access a key", joe.Do("CLIENT", "TRACKING", "on", "BCAST"));
        Assert.Contains("object, *,", admin.Do("ACL", "LOG", "1"), StringComparison.Ordinal);
        Assert.Contains("config|set", admin.Do("ACL", "LOG"), StringComparison.Ordinal);
        Assert.Equal("OK", admin.Do("ACL", "LOG", "RESET"));
        Assert.Equal("[]", admin.Do("ACL", "LOG"));
    }

    [Fact]
    public void Script_has_the_permissions_of_its_caller()
    {
        using var fixture = new GatewayFixture();
        var (admin, joe) = (fixture.Connect(), fixture.Connect());
        admin.Do("ACL", "SETUSER", "joe", "on", "nopass", "~a*", "+@all", "-@dangerous");
        joe.Do("AUTH", "joe", "x");
        const string Set = "return redis.call('set', ARGV[1], 'x')";
        Assert.Equal("OK", joe.Do("EVAL", Set, "0", "abc"));
        Assert.StartsWith("-NOPERM No permissions to access a key", joe.Do("EVAL", Set, "0", "b"), StringComparison.Ordinal);
        Assert.StartsWith("-NOPERM User joe", joe.Do("EVAL", "return redis.call('flushall')", "0"), StringComparison.Ordinal);
        const string Check = "local may = redis.acl_check_cmd; "
            + "return {tostring(may('set', 'abc', 'x')), tostring(may('set', 'b', 'x')), tostring(may('flushall')), tostring(may('ping'))}";
        Assert.Equal("[true, false, false, true]", joe.Do("EVAL", Check, "0"));
        Assert.StartsWith("-ERR Invalid", joe.Do("EVAL", "return redis.acl_check_cmd('foo')", "0"), StringComparison.Ordinal);
        Assert.Equal("OK", joe.Do("MULTI"));
        Assert.Equal("QUEUED", joe.Do("EVAL", Set, "0", "b"));
        Assert.Equal("QUEUED", joe.Do("EVAL", Set, "1", "a", "a"));
        Assert.StartsWith("[-NOPERM No permissions to access a key", joe.Do("EXEC"), StringComparison.Ordinal);
        Assert.Equal("x", joe.Do("GET", "a"));
        Assert.Equal("nil", admin.Do("GET", "b"));
    }

    [Fact]
    public void Acl_changes_apply_to_connected_clients()
    {
        using var fixture = new GatewayFixture();
        var (admin, joe, subscriber) = (fixture.Connect(), fixture.Connect(), fixture.Connect());
        admin.Do("ACL", "SETUSER", "joe", "on", "nopass", "~*", "&*", "+@all");
        Assert.Equal("OK", joe.Do("AUTH", "joe", "x"));
        Assert.Equal("OK", subscriber.Do("AUTH", "joe", "x"));
        subscriber.Do("SUBSCRIBE", "news");
        Assert.Equal("OK", joe.Do("MULTI"));
        Assert.Equal("QUEUED", joe.Do("SET", "a", "1"));
        Assert.Equal("OK", admin.Do("ACL", "SETUSER", "joe", "-set", "resetchannels"));
        Assert.StartsWith("-NOPERM", joe.Do("EXEC"), StringComparison.Ordinal);
        Assert.Equal("nil", joe.Do("GET", "a"));
        Assert.Equal("", subscriber.ReadToEnd());
        Assert.Equal("1", admin.Do("ACL", "DELUSER", "joe"));
        Assert.Equal("", joe.ReadToEnd());
    }

    [Fact]
    public void Requirepass_can_be_set_while_the_server_runs_and_no_password_gets_into_the_log()
    {
        using var fixture = new GatewayFixture();
        var admin = fixture.Connect();
        Assert.Equal("OK", admin.Do("CONFIG", "SET", "requirepass", "secret"));
        var client = fixture.Connect();
        Assert.Equal("-NOAUTH Authentication required.", client.Do("GET", "a"));
        Assert.Equal("OK", client.Do("AUTH", "secret"));
        Assert.DoesNotContain("secret", fixture.Replica.State.Users!.ToString(), StringComparison.Ordinal);
        Assert.Equal("OK", admin.Do("CONFIG", "SET", "requirepass", ""));
        Assert.Equal("nil", fixture.Connect().Do("GET", "a"));
    }

    [Fact]
    public void Configured_users_apply_until_an_ACL_command_changes_them()
    {
        Assert.Null(UserList.Read("user default off\nuser ann on >pw ~* +@all", out var users));
        using var fixture = new GatewayFixture(settings => settings with { Users = users });
        var ann = fixture.Connect();
        Assert.Equal("-NOAUTH Authentication required.", ann.Do("ACL", "LIST"));
        Assert.Equal("OK", ann.Do("AUTH", "ann", "pw"));
        Assert.Equal("OK", ann.Do("ACL", "SETUSER", "joe"));
        Assert.Equal("[ann, default, joe]", ann.Do("ACL", "USERS"));
        Assert.StartsWith("-ERR This server is not configured", ann.Do("ACL", "SAVE"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_saved_file_always_loads()
    {
        var file = Path.GetTempFileName();
        try
        {
            using var fixture = new GatewayFixture(settings => settings with { UsersFile = file });
            var admin = fixture.Connect();
            admin.Do("ACL", "SETUSER", "app", "+@all", "%R~*", "~app:*", "%W~*");
            Assert.Equal("OK", admin.Do("ACL", "SAVE"));
            admin.Do("ACL", "SETUSER", "odd", "(~a) +get)");

            Assert.Contains(
                "was not changed: an ACL file cannot describe the user 'odd'", admin.Do("ACL", "SAVE"), StringComparison.Ordinal);
            Assert.Equal("OK", admin.Do("ACL", "LOAD"));
            Assert.Equal("OK", admin.Do("ACL", "DRYRUN", "app", "SET", "any", "1"));
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public void Configured_users_whose_lines_are_no_valid_rules_run_scripts_and_can_be_changed()
    {
        Assert.Null(UserList.Read("user app on nopass +@all %R~* ~app:* %W~*", out var users));
        using var fixture = new GatewayFixture(settings => settings with { Users = users });
        var client = fixture.Connect();
        client.Do("AUTH", "app", "any");

        Assert.Equal("OK", client.Do("EVAL", "return redis.call('SET', KEYS[1], 1)", "1", "key"));
        Assert.Equal("OK", client.Do("ACL", "SETUSER", "joe"));
        Assert.Contains("user app on nopass ~* ~app:* ", client.Do("ACL", "LIST"), StringComparison.Ordinal);
    }

    [Fact]
    public void All_users_can_be_written_to_a_file_and_read_from_it()
    {
        var file = Path.GetTempFileName();
        try
        {
            using var fixture = new GatewayFixture(settings => settings with { UsersFile = file });
            var admin = fixture.Connect();
            admin.Do("ACL", "SETUSER", "joe", "on");
            Assert.Equal("OK", admin.Do("ACL", "SAVE"));
            admin.Do("ACL", "DELUSER", "joe");
            Assert.Equal("OK", admin.Do("ACL", "LOAD"));
            Assert.Equal("[default, joe]", admin.Do("ACL", "USERS"));
            File.WriteAllText(file, "user\tann on >€uro +@all\r\n", System.Text.Encoding.UTF8);
            Assert.Equal("OK", admin.Do("ACL", "LOAD"));
            Assert.Contains(User.HashOf("€uro"u8), admin.Do("ACL", "LIST"), StringComparison.Ordinal);
            File.WriteAllText(file, "nonsense");
            Assert.EndsWith("line 1 should begin with 'user' and a name", admin.Do("ACL", "LOAD"), StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public void Acl_rules_must_name_existing_commands()
    {
        using var fixture = new GatewayFixture();
        var admin = fixture.Connect();
        Assert.Equal("-ERR Error in ACL SETUSER modifier '+nocmd': Unknown command or category name in ACL",
            admin.Do("ACL", "SETUSER", "joe", "+nocmd"));
        Assert.Equal("-ERR Error in ACL SETUSER modifier '+config|get|port': Allowing first-arg of a subcommand is not supported",
            admin.Do("ACL", "SETUSER", "x", "+config|get|port"));
        Assert.Equal("-ERR Error in ACL SETUSER modifier '-config|nosuch': Unknown command or category name in ACL",
            admin.Do("ACL", "SETUSER", "joe", "(-config|nosuch", "~a)"));
        Assert.Equal("OK", admin.Do("ACL", "SETUSER", "joe", "+select|0", "+config|get"));
        Assert.Equal("User joe has no permissions to run the 'select' command", admin.Do("ACL", "DRYRUN", "joe", "select", "1"));
        Assert.Equal("OK", admin.Do("ACL", "DRYRUN", "joe", "select", "0"));
        Assert.Contains("get", admin.Do("ACL", "CAT", "string"), StringComparison.Ordinal);
        Assert.Equal(64, admin.Do("ACL", "GENPASS").Length);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Unauthenticated_client_is_disconnected_after_login_timeout(bool usesTls)
    {
        using var fixture = new GatewayFixture(
            static settings => settings with { Users = UserList.WithPassword("secret"), Time = new TestClock() }, usesTls: usesTls);
        var client = fixture.Connect();
        Assert.True(SpinWait.SpinUntil(() => fixture.Context.Clients.Count == 1, RawClient.Timeout));

        fixture.Advance(fixture.Context.Settings.LoginDeadline);

        Assert.Equal("", client.ReadToEnd());
    }
}
