using System.Buffers;
using System.Net;
using System.Net.Sockets;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Gateway.PubSub;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Commands and logins at a server that has restarted, and does not know the current level, users and settings yet.</summary>
public sealed class CatchUpTests
{
    [Theory]
    [InlineData("INCREX k", "1")]
    [InlineData("WATCH k", "OK")]
    [InlineData("ACL SETUSER app on", "OK")]
    [InlineData("ACL SAVE", "-ERR This server is not configured to use an ACL file")]
    [InlineData("CONFIG SET maxmemory-policy noeviction", "OK")]
    [InlineData("CONFIG SET requirepass secret", "OK")]
    [InlineData("EVAL \"return 7\" 0", "7")]
    public void Restarting_server_catches_up_before_it_examines_a_command(string command, string reply)
    {
        using var fixture = Restarting();
        var client = fixture.Connect();

        CatchUpDuring(fixture, client, command);

        Assert.Contains(reply, client.Read().ToString(), StringComparison.Ordinal);
        var reads = fixture.Replica.ReadsReceived;
        Assert.Equal("OK", client.Do("SET", "k", "v"));
        Assert.Equal(reads, fixture.Replica.ReadsReceived);
    }

    /// <summary>Under the old level, the script would be logged without its user, and refused.</summary>
    [Fact]
    public void Script_of_a_restricted_user_waits_for_the_level_that_logs_its_permissions()
    {
        Assert.Null(UserList.Read("user app on >secret ~app:* +@all", out var users));
        using var fixture = new GatewayFixture(
            settings => settings with { Users = users }, level: FeatureLevel.V2, startsAs: StoreMode.Voter);
        var client = fixture.Connect();
        Assert.Equal("OK", client.Do("AUTH", "app", "secret"));

        CatchUpDuring(fixture, client, "EVAL \"return redis.call('SET', KEYS[1], 1)\" 1 app:k");

        Assert.Equal("OK", client.Read().ToString());
    }

    [Fact]
    public void Transaction_at_a_restarting_server_has_the_limits_of_the_current_level()
    {
        using var fixture = Restarting();
        var client = fixture.Connect();
        Assert.Equal("OK", client.Do("MULTI"));
        CatchUpDuring(fixture, client, "INCR n");
        Assert.Equal("QUEUED", client.Read().ToString());

        var oldLimit = Transaction.CommandsMaxAt(Features.V2);
        client.RequireAll([.. Enumerable.Repeat<string[]>(["INCR", "n"], oldLimit)]);

        Assert.EndsWith($", {oldLimit + 1}]", client.Do("EXEC"), StringComparison.Ordinal);
    }

    [Fact]
    public void Ready_server_has_not_caught_up_before_it_has_applied_its_backlog()
    {
        using var fixture = Restarting();
        fixture.Replica.State.ReplayedUpTo = new LogIndex(1000);
        fixture.Replica.IsReady = true;
        var client = fixture.Connect();

        CatchUpDuring(fixture, client, "INCREX k");

        Assert.Contains("1", client.Read().ToString(), StringComparison.Ordinal);
    }

    /// <summary>Readiness checks wait for the first PONG. Keep-alives must not fail while a leader is elected.</summary>
    [Fact]
    public void PING_gets_LOADING_until_the_backlog_is_applied_and_never_afterwards()
    {
        using var fixture = Restarting();
        var client = fixture.Connect();
        Assert.StartsWith("-LOADING ", client.Do("PING"), StringComparison.Ordinal);
        Assert.StartsWith("-LOADING ", client.Do("PING", "hello"), StringComparison.Ordinal);

        fixture.Replica.State.ReplayedUpTo = new LogIndex(1000);
        fixture.Replica.IsReady = true;
        fixture.Replica.RejectWith = ReplyStatus.Loading;
        Assert.StartsWith("-LOADING ", client.Do("PING"), StringComparison.Ordinal);

        fixture.Replica.RejectWith = null;
        fixture.Replica.State.ReplayedUpTo = LogIndex.Zero;
        client.Run("PING => PONG");

        fixture.Replica.IsReady = false;
        fixture.Replica.RejectWith = ReplyStatus.NoReplicas;
        client.Run("PING => PONG");
        fixture.Connect().Run("PING => PONG");
    }

    [Theory]
    [InlineData("2", "[pong, ]")]
    [InlineData("3", "PONG")]
    public void Subscriber_of_a_restarting_server_keeps_its_connection_alive_with_PING(string protocol, string reply)
    {
        using var fixture = Restarting();
        var subscriber = fixture.Connect();
        subscriber.Require("HELLO", protocol);
        subscriber.Do("SUBSCRIBE", "news");

        Assert.Equal(reply, subscriber.Do("PING"));
    }

    [Fact]
    public void PING_in_a_transaction_waits_with_EXEC()
    {
        using var fixture = Restarting();
        var client = fixture.Connect();
        client.Run("MULTI => OK", "PING => QUEUED");

        CatchUpDuring(fixture, client, "EXEC");

        Assert.Equal("[PONG]", client.Read().ToString());
    }

    [Fact]
    public void Sentinel_port_of_a_restarting_server_answers_PING()
    {
        using var fixture = new GatewayFixture(
            static settings => settings with { SentinelEndpoint = new(IPAddress.Loopback, 0) }, startsAs: StoreMode.Voter);
        using var sentinel = new RawClient(fixture.Context.Sentinel.Endpoint!);

        sentinel.Run("PING => PONG");
    }

    [Theory]
    [InlineData("CONFIG SET slowlog-max-len 5", false)]
    [InlineData("ACL LIST", false)]
    [InlineData("CLIENT PAUSE 1", false)]
    [InlineData("MONITOR", false)]
    [InlineData("PUBLISH news hello", false)]
    [InlineData("SUBSCRIBE news", true)]
    [InlineData("CLIENT SETNAME app", true)]
    [InlineData("INFO persistence", true)]
    [InlineData("CONFIG GET maxmemory", true)]
    [InlineData("ROLE", true)]
    public void Only_diagnostic_commands_run_until_a_server_has_caught_up(string command, bool isServedAtOnce)
    {
        using var fixture = Restarting(StoreMode.Blank);
        fixture.Replica.RejectWith = ReplyStatus.Loading;
        PassTimeout(fixture);
        Assert.Equal(isServedAtOnce, IsServed());

        fixture.Replica.Mode = StoreMode.Voter;
        PassTimeout(fixture);
        Assert.Equal(isServedAtOnce, IsServed());
        fixture.Replica.RejectWith = null;
        Assert.True(IsServed());

        bool IsServed() => !fixture.Connect().Do(command.Split(' ')).StartsWith('-');
    }

    [Fact]
    public void Server_that_cannot_apply_a_change_of_users_reports_its_status_but_grants_no_privilege()
    {
        using var fixture = Restarting();
        var (commands, payload) = (new OperationWriter(), new ArrayBufferWriter<byte>());
        commands.Add("ACL", "DELUSER", "", "app");
        RequestCodec.Write(payload, 1, 1, 1, commands.Count, commands.Written);
        var position = fixture.Replica.State.Applied;
        fixture.Replica.State.MarkPending(
            new Entry(position with { Index = position.Index.Next }, 1, EntryKind.Requests, payload.WrittenMemory));
        Assert.True(fixture.Replica.State.AreUsersChanging);
        fixture.Replica.RejectWith = ReplyStatus.NoReplicas;
        PassTimeout(fixture);
        var client = fixture.Connect();

        Assert.Contains("akkakv_version", client.Do("INFO", "server"), StringComparison.Ordinal);
        Assert.StartsWith("-NOREPLICAS ", client.Do("CLIENT", "PAUSE", "1000"), StringComparison.Ordinal);
        Assert.StartsWith("-NOREPLICAS ", client.Do("ACL", "LIST"), StringComparison.Ordinal);
        Assert.StartsWith("-NOREPLICAS ", client.Do("PUBLISH", "news", "hello"), StringComparison.Ordinal);
        Assert.StartsWith("-LOADING ", client.Do("AUTH", "new", "secret"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("secret", true)]
    [InlineData("guess", false)]
    public void Early_subscriber_gets_its_messages_once_its_password_has_been_checked(string password, bool isCorrect)
    {
        using var fixture = Restarting();
        var subscriber = fixture.Connect();
        Assert.Equal("OK", subscriber.Do("AUTH", "default", password));
        subscriber.Do("SUBSCRIBE", "news");
        fixture.Context.Channels.Publish(ChannelKind.Channel, "news"u8, "private"u8);
        Assert.Equal("[pong, ]", subscriber.Do("PING"));

        Assert.Equal("OK", fixture.Connect().Do("CONFIG", "SET", "requirepass", "secret"));
        PassTimeout(fixture);

        if (isCorrect)
            Assert.Equal("[message, news, private]", subscriber.Read().ToString());
        else
            Assert.Equal("", subscriber.ReadToEnd());
    }

    /// <summary>Clients retry after LOADING, but give up after a wrong password.</summary>
    [Theory]
    [InlineData("AUTH app secret", "-WRONGPASS ")]
    [InlineData("HELLO 3 AUTH app secret", "-WRONGPASS ")]
    [InlineData("AUTH secret", "-ERR AUTH <password> called without any password")]
    public void Failed_login_gets_LOADING_while_the_server_may_lack_users(string login, string error)
    {
        using var fixture = Restarting();
        var client = fixture.Connect();
        Assert.StartsWith("-LOADING ", client.Do(login.Split(' ')), StringComparison.Ordinal);

        fixture.Replica.IsReady = true;
        Assert.StartsWith(error, client.Do(login.Split(' ')), StringComparison.Ordinal);
    }

    [Fact]
    public void Server_that_cannot_catch_up_refuses_a_pipeline_after_one_wait_and_serves_its_operator()
    {
        using var fixture = Restarting();
        fixture.Replica.RejectWith = ReplyStatus.Loading;
        PassTimeout(fixture);
        var client = fixture.Connect();

        client.Send("INCREX k\r\nECHO e\r\nMULTI\r\nSET k v\r\nEXEC\r\nCLIENT SETNAME operator\r\nCONFIG SET maxmemory 0\r\n");
        foreach (var start in new[] { "-LOADING ", "e", "OK", "-LOADING ", "-EXECABORT ", "OK", "-LOADING " })
            Assert.StartsWith(start, client.Read().ToString(), StringComparison.Ordinal);
        Assert.Equal(1, fixture.Replica.ReadsReceived);
        Assert.Empty(fixture.Replica.Submissions);

        fixture.Replica.RejectWith = null;
        Assert.Equal("OK", client.Do("SET", "k", "v"));
    }

    /// <summary>The administrator's commands stand for the entries that a restarting server has yet to apply.</summary>
    [Theory]
    [InlineData(">secret", false)]
    [InlineData("off", false)]
    [InlineData("-flushall", true)]
    public void Login_at_a_restarting_server_is_checked_again_under_the_users_of_the_log(string rule, bool stays)
    {
        using var fixture = new GatewayFixture(startsAs: StoreMode.Voter);
        var early = fixture.Connect();
        Assert.Equal("OK", early.Do("SELECT", "0"));

        fixture.Replica.IsReady = true;
        var admin = fixture.Connect();
        Assert.Equal("OK", admin.Do("ACL", "SETUSER", "default", rule));
        Assert.Equal("OK", admin.Do("SET", "k", "v"));

        early.SendInline("GET k", "QUIT");
        Assert.Equal(stays ? "$1\r\nv\r\n+OK\r\n" : "-NOAUTH Authentication required.\r\n+OK\r\n", early.ReadToEnd());
    }

    [Fact]
    public void Silent_client_that_connected_early_gets_a_login_deadline()
    {
        using var fixture = Restarting();
        var early = fixture.Connect();
        Assert.Equal("OK", early.Do("SELECT", "0"));
        Assert.Equal("OK", fixture.Connect().Do("CONFIG", "SET", "requirepass", "secret"));

        fixture.AdvanceUntil(fixture.Context.Settings.LoginDeadline, () => early.Socket.Poll(0, SelectMode.SelectRead));

        Assert.Equal("", early.ReadToEnd());
    }

    [Fact]
    public void Client_that_connected_early_can_still_log_in_with_a_stored_password()
    {
        using var fixture = Restarting();
        var early = fixture.Connect();
        Assert.Equal("OK", early.Do("SELECT", "0"));
        Assert.Equal("OK", fixture.Connect().Do("CONFIG", "SET", "requirepass", "secret"));

        early.Run("AUTH secret => OK", "SET k v => OK");
    }

    [Fact]
    public void Client_that_connected_early_may_set_a_password_once_the_server_has_caught_up()
    {
        using var fixture = new GatewayFixture(startsAs: StoreMode.Voter);
        var client = fixture.Connect();

        Assert.Equal("OK", client.Do("CONFIG", "SET", "requirepass", "secret"));
        Assert.Equal("OK", client.Do("SET", "k", "v"));
    }

    /// <summary>As in Redis, a new password does not end the logins that precede it.</summary>
    [Fact]
    public void Early_login_of_an_idle_client_outlasts_a_password_that_is_set_after_the_catch_up()
    {
        using var fixture = Restarting();
        fixture.Advance(TimeSpan.Zero); // The first sweep makes every client look up its user.
        var early = fixture.Connect();
        early.Run("SELECT 0 => OK");
        var login = Assert.Single(fixture.Context.Clients.All).Authentication;

        fixture.Replica.IsReady = true;
        fixture.Advance(TimeSpan.Zero);
        Assert.True(SpinWait.SpinUntil(() => !login.IsProvisional, RawClient.Timeout));
        fixture.Connect().Run("CONFIG SET requirepass secret => OK");

        early.Run("SET k v => OK");
    }

    /// <summary>Clients do not retry a protocol error.</summary>
    [Fact]
    public void Request_beyond_the_limits_of_an_old_level_gets_LOADING_until_the_server_has_caught_up()
    {
        using var fixture = Restarting();
        var client = fixture.Connect();
        var longValue = new string('v', Limits.ValueBytesDefault + 1);
        Assert.StartsWith("-LOADING ", client.Do("SET", "k", longValue), StringComparison.Ordinal);

        // A request keeps the limits with which it began, so this one must not reach the log of the lower level.
        client.Send("SELECT 0\r\n*3\r\n$3\r\nSET\r\n$1\r\nk\r\n");
        client.Expect("+OK\r\n");
        fixture.Replica.IsReady = true;
        client.Send($"${longValue.Length}\r\n{longValue}\r\n");
        Assert.StartsWith("-LOADING ", client.Read().ToString(), StringComparison.Ordinal);

        Assert.StartsWith("-ERR ", client.Do(["RPUSH", "list", .. Enumerable.Repeat("e", 40_000)]), StringComparison.Ordinal);
        client.Send($"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${longValue.Length}\r\n");
        Assert.StartsWith("-ERR Protocol error: argument longer", client.Read().ToString(), StringComparison.Ordinal);
    }

    /// <summary>Sends a command, checks that it waits for a read, and raises the feature level before that read is served.</summary>
    private static void CatchUpDuring(GatewayFixture fixture, RawClient client, string command)
    {
        fixture.Replica.HoldReads();
        client.Send(command + "\r\n");
        Assert.True(SpinWait.SpinUntil(() => fixture.Replica.ReadsHeld == 1, RawClient.Timeout));
        Assert.Empty(fixture.Replica.Submissions);

        fixture.Replica.RaiseLevel(FeatureLevel.Current);
        fixture.Replica.ReleaseReads();
    }

    /// <summary>Returns a server that has not yet applied the entry which raised the feature level.</summary>
    private static GatewayFixture Restarting(StoreMode mode = StoreMode.Voter) => new(
        static settings => settings with { ValueBytesMax = 512 << 20, Time = new TestClock() }, level: FeatureLevel.V2, startsAs: mode);

    private static void PassTimeout(GatewayFixture fixture)
    {
        fixture.Advance(TimeSpan.Zero);
        fixture.Advance(fixture.Context.Settings.RequestTimeout);
    }
}
