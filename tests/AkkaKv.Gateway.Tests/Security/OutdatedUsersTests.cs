using AkkaKv.Core;
using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Cluster;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Tests.Security;

/// <summary>Commands, logins and subscribers at a running server that has fallen behind (rule R36).</summary>
public sealed class OutdatedUsersTests : IDisposable
{
    private readonly GatewayFixture _fixture = new(static settings => settings with { Time = new TestClock() });
    private readonly RawClient _admin;

    public OutdatedUsersTests()
    {
        _admin = _fixture.Connect();
        _admin.Run("PING => PONG");
    }

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Every_command_that_is_not_listed_is_refused()
    {
        FallBehind();
        var commands = CommandTable.AllWithSubcommands.Where(static command => !DiagnosticCommands.Contains(command)).ToList();

        Assert.Contains(CommandTable.Publish, commands);
        Assert.All(commands, command => Assert.StartsWith("-LOADING ", _admin.Do(command.Name.Split('|')), StringComparison.Ordinal));
        Assert.Empty(_fixture.Replica.Submissions);
    }

    [Fact]
    public void Listed_commands_exist_and_never_use_the_log()
    {
        var known = CommandTable.AllWithSubcommands.Concat(ClusterCommands.InClusterMode)
            .Concat([CommandTable.Unknown, CommandTable.Find("asking"u8)!, CommandTable.Find("sentinel"u8)!]).ToList();

        Assert.All(DiagnosticCommands.Names, name =>
            Assert.Null(Assert.IsType<LocalCommand>(known.Find(command => command.Name == name)).Compose));
    }

    [Fact]
    public void Transaction_that_was_queued_earlier_is_refused_and_ended()
    {
        _admin.Run("MULTI => OK", "SET k v => QUEUED");
        FallBehind();

        Assert.StartsWith("-LOADING ", _admin.Do("EXEC"), StringComparison.Ordinal);

        CatchUp();
        _admin.Run("EXISTS k => 0");
    }

    [Fact]
    public void Long_pipeline_is_refused_after_one_wait()
    {
        FallBehind();

        _admin.Send("SET a 1\r\nSET b");
        Assert.StartsWith("-LOADING ", _admin.Read().ToString(), StringComparison.Ordinal);
        _admin.Send(" 2\r\n");
        Assert.StartsWith("-LOADING ", _admin.Read().ToString(), StringComparison.Ordinal);

        Assert.Equal(1, _fixture.Replica.ReadsReceived);
        CatchUp();
        _admin.Run("SET c 3 => OK");
    }

    [Fact]
    public void Blocked_command_and_the_rest_of_its_pipeline_are_checked_again()
    {
        _admin.SendInline("BLPOP jobs 0", "FLUSHALL");
        var connection = Assert.Single(_fixture.Context.Clients.All).Connection;
        Assert.True(SpinWait.SpinUntil(() => connection.Status.Wait == WaitReason.Command, RawClient.Timeout));
        var submitted = _fixture.Replica.Submissions.Count;
        FallBehind();

        _fixture.Advance(_fixture.Context.Settings.RequestTimeout);

        Assert.All([_admin.Read(), _admin.Read()], static reply => Assert.StartsWith("LOADING ", reply.Text, StringComparison.Ordinal));
        Assert.Equal(submitted, _fixture.Replica.Submissions.Count);
    }

    [Fact]
    public void Subscriber_stays_while_a_change_of_users_waits_behind_large_commands()
    {
        _fixture.Connect().Do("SUBSCRIBE", "news");
        (_fixture.Replica.MustReadUsers, _fixture.Replica.HasLargeCommands) = (true, true);
        _fixture.Replica.HoldReads();

        for (var i = 0; i < 3; i++)
            _fixture.Advance(_fixture.Context.Settings.RequestTimeout);

        Assert.Equal(2, _fixture.Context.Clients.All.Count(static client => client.DropReason is null));
    }

    [Fact]
    public void Server_without_a_lease_reads_the_users_once_for_each_input()
    {
        _fixture.Replica.MustReadUsers = true;

        _admin.Send("SET a 1\r\nPING\r\nSET b 2\r\n");
        _admin.Expect("+OK\r\n+PONG\r\n+OK\r\n");
        Assert.Equal(1, _fixture.Replica.ReadsReceived);
        _admin.Run("SET c 3 => OK");
        Assert.Equal(2, _fixture.Replica.ReadsReceived);
    }

    /// <summary>The administrator's command stands for an entry that the server applies when it catches up.</summary>
    [Fact]
    public void Only_the_logins_made_meanwhile_are_checked_again()
    {
        _admin.Run("ACL SETUSER app on >old ~* +@all => OK");
        var (earlier, meanwhile) = (_fixture.Connect(), _fixture.Connect());
        earlier.Run("AUTH app old => OK");
        FallBehind();
        earlier.Run("PING => PONG");
        meanwhile.Run("AUTH app old => OK");
        Assert.StartsWith("-LOADING ", _fixture.Connect().Do("AUTH", "app", "new"), StringComparison.Ordinal);

        _fixture.Replica.RejectWith = null;
        _admin.Run("ACL SETUSER app resetpass >new => OK");

        earlier.Run("SET k v => OK");
        meanwhile.SendInline("DEL k");
        Assert.Equal("", meanwhile.ReadToEnd());
        earlier.Run("GET k => v");
    }

    [Theory]
    [InlineData("&other", true)]
    [InlineData("resetchannels", false)]
    public void New_subscription_gets_its_messages_once_its_permission_has_been_checked(string rule, bool isAllowed)
    {
        _admin.Run("ACL SETUSER app on >secret &news +@all => OK");
        var subscriber = _fixture.Connect();
        subscriber.Run("AUTH app secret => OK");
        FallBehind();
        subscriber.Do("SUBSCRIBE", "news");
        _fixture.Context.Channels.Publish(ChannelKind.Channel, "news"u8, "private"u8);
        Assert.Equal("[pong, ]", subscriber.Do("PING"));

        _fixture.Replica.RejectWith = null;
        _admin.Run($"ACL SETUSER app {rule} => OK");
        CatchUp();

        Assert.Equal(isAllowed ? "[message, news, private]" : "", isAllowed ? subscriber.Read().ToString() : subscriber.ReadToEnd());
    }

    [Theory]
    [InlineData("SUBSCRIBE news")]
    [InlineData("MONITOR")]
    [InlineData("CLIENT TRACKING ON")]
    public void Subscriber_is_disconnected_after_the_request_timeout(string command)
    {
        var subscriber = _fixture.Connect();
        subscriber.Do(command.Split(' '));
        FallBehind();

        _fixture.Advance(_fixture.Context.Settings.RequestTimeout / 2);
        Assert.All(_fixture.Context.Clients.All, static client => Assert.Null(client.DropReason));
        _fixture.Advance(_fixture.Context.Settings.RequestTimeout / 2);

        Assert.Equal("", subscriber.ReadToEnd());
        _admin.Run("PING => PONG");
    }

    [Fact]
    public void Subscriber_stays_at_a_server_that_serves_reads_without_a_lease()
    {
        _fixture.Replica.MustReadUsers = true;
        var subscriber = _fixture.Connect();
        subscriber.Do("SUBSCRIBE", "news");

        for (var i = 0; i < 3; i++)
        {
            _fixture.Advance(_fixture.Context.Settings.RequestTimeout);
            _admin.Run("PUBLISH news hello => 1"); // Its read follows that of the sweep.
            Assert.Equal("[message, news, hello]", subscriber.Read().ToString());
        }
    }

    private void FallBehind()
    {
        (_fixture.Replica.MustReadUsers, _fixture.Replica.IsReady, _fixture.Replica.RejectWith) = (true, false, ReplyStatus.Loading);
        _fixture.Advance(TimeSpan.Zero);
    }

    private void CatchUp()
    {
        (_fixture.Replica.MustReadUsers, _fixture.Replica.IsReady, _fixture.Replica.RejectWith) = (false, true, null);
        _fixture.Advance(TimeSpan.Zero);
    }
}
