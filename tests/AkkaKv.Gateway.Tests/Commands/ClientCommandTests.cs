using System.Diagnostics;

namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>Tests the CLIENT subcommands that describe, kill and pause connections.</summary>
public class ClientCommandTests : ClientTestBase
{
    [Fact]
    public void Client_list_describes_the_state_of_a_connection()
    {
        var other = Fixture.Connect();
        other.Do("HELLO", "3", "SETNAME", "other");
        other.Do("SELECT", "3");
        other.Do("CLIENT", "SETINFO", "LIB-NAME", "lib");
        other.Do("CLIENT", "SETINFO", "LIB-VER", "1.2");
        other.Do("WATCH", "a", "b");
        other.Do("MULTI");
        other.Send("SET a 1\r\n*1\r\n$4\r\nEX");
        other.Read();

        var line = Describe("name=other ");
        Assert.StartsWith("id=2 addr=127.0.0.1:", line, StringComparison.Ordinal);
        Assert.Contains(" flags=x db=3 sub=0 psub=0 ssub=0 multi=1 watch=2 qbuf=10 ", line, StringComparison.Ordinal);
        Assert.Contains(" obl=0 oll=0 omem=0 ", line, StringComparison.Ordinal);
        Assert.Contains(" events=r cmd=set user=default redir=-1 resp=3 lib-name=lib lib-ver=1.2 ", line, StringComparison.Ordinal);
        Assert.Matches(@" tot-net-in=[1-9]\d+ tot-net-out=[1-9]\d+ tot-cmds=[67]$", line);
        Assert.Contains(" cmd=client|info ", Client.Request("CLIENT", "INFO").Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "1 2 3")]
    [InlineData("TYPE normal", "1 2")]
    [InlineData("TYPE pubsub", "3")]
    [InlineData("TYPE replica", "")]
    [InlineData("ID 3 1 9", "1 3")]
    [InlineData("NAME two", "2")]
    [InlineData("NOT-NAME two", "1 3")]
    [InlineData("NOT-ID 1 2 TYPE pubsub", "3")]
    [InlineData("USER default SKIPME yes", "2 3")]
    [InlineData("MAXAGE 1000", "")]
    [InlineData("IDLE 0 DB 0 IP 127.0.0.1", "1 2 3")]
    [InlineData("FLAGS P", "3")]
    public void Client_list_applies_filters(string filters, string ids)
    {
        Fixture.Connect().Do("CLIENT", "SETNAME", "two");
        Fixture.Connect().Do("SUBSCRIBE", "c");
        var lines = Client.Request($"CLIENT LIST {filters}".TrimEnd().Split(' ')).Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(ids, string.Join(' ', lines.Select(static line => line.Split(' ')[0][3..])));
    }

    [Theory]
    [InlineData("CLIENT KILL", "ERR wrong number of arguments for 'client|kill' command")]
    [InlineData("CLIENT KILL 1.2.3.4:5", "ERR No such client")]
    [InlineData("CLIENT KILL ID 0", "ERR client-id should be greater than 0")]
    [InlineData("CLIENT KILL MAXAGE 0", "ERR maxage should be greater than 0")]
    [InlineData("CLIENT KILL TYPE foo", "ERR Unknown client type 'foo'")]
    [InlineData("CLIENT KILL USER nobody", "ERR No such user 'nobody'")]
    [InlineData("CLIENT KILL ID 3 SKIPME", "ERR syntax error")]
    [InlineData("CLIENT KILL USER default SKIPME maybe", "ERR syntax error")]
    [InlineData("CLIENT KILL FOO bar", "ERR syntax error")]
    [InlineData("CLIENT LIST ID a", "ERR Invalid client ID")]
    [InlineData("CLIENT LIST ID", "ERR syntax error")]
    [InlineData("CLIENT LIST FOO", "ERR syntax error")]
    [InlineData("CLIENT PAUSE x", "ERR timeout is not an integer or out of range")]
    [InlineData("CLIENT PAUSE -1", "ERR timeout is negative")]
    [InlineData("CLIENT PAUSE 1 FOO", "ERR CLIENT PAUSE mode must be WRITE or ALL")]
    [InlineData("CLIENT REPLY x", "ERR syntax error")]
    [InlineData("CLIENT FOO", "ERR unknown subcommand 'FOO'. Try CLIENT HELP.")]
    [InlineData("CLIENT UNBLOCK x", "ERR value is not an integer or out of range")]
    public void Errors_match_Redis(string command, string error) =>
        Assert.Equal("-" + error, Client.Do(command.Split(' ')));

    [Fact]
    public void Quit_replies_and_closes_the_connection()
    {
        Client.Send("SET a 1\r\nQUIT\r\nSET a 2\r\n");
        Assert.Equal("+OK\r\n+OK\r\n", Client.ReadToEnd());
        Assert.Equal("1", Fixture.Connect().Do("GET", "a"));
    }

    [Fact]
    public void Client_kill_disconnects_matching_clients()
    {
        var (named, subscriber, third) = (Fixture.Connect(), Fixture.Connect(), Fixture.Connect());
        named.Do("CLIENT", "SETNAME", "me");
        subscriber.Do("SUBSCRIBE", "c");
        third.Do("PING");
        Assert.Equal("1", Client.Do("CLIENT", "KILL", "TYPE", "pubsub"));
        Assert.Equal("", subscriber.ReadToEnd());
        Assert.Equal("1", Client.Do("CLIENT", "KILL", "NAME", "me", "LADDR", Fixture.Endpoint.ToString()));
        Assert.Equal("", named.ReadToEnd());
        Assert.Equal("OK", Client.Do("CLIENT", "KILL", third.Socket.LocalEndPoint!.ToString()!));
        Assert.Equal("", third.ReadToEnd());
        Assert.Equal("1", Client.Do("CLIENT", "KILL", "USER", "default", "SKIPME", "no"));
        Assert.Equal("", Client.ReadToEnd());
    }

    [Theory]
    [InlineData("SET a 1", "OK")]
    [InlineData("BLPOP l 0", "[l, x]")]
    [InlineData("PUBLISH c m", "0")]
    [InlineData("PFCOUNT h", "0")]
    public void Reads_continue_while_writes_are_paused(string write, string reply)
    {
        var writer = Fixture.Connect();
        Client.Do("RPUSH", "l", "x");
        Assert.Equal("OK", Client.Do("CLIENT", "PAUSE", "9223372036854775807", "WRITE"));
        writer.Send($"GET a\r\nMULTI\r\nGET a\r\nPING\r\nEXEC\r\n{write}\r\nPING\r\n");
        Assert.True(writer.Read().IsNull);
        for (var i = 0; i < 4; i++)
            writer.Read();
        WaitForPause("id=2 ");
        Assert.Equal("1", Client.Do("LLEN", "l"));
        Assert.Contains("\nblocked_clients:1\r", Client.Do("INFO", "clients"), StringComparison.Ordinal);
        Assert.Equal("OK", Client.Do("CLIENT", "UNPAUSE"));
        Assert.Equal(reply, writer.Read().ToString());
        Assert.Contains("\nblocked_clients:0\r", Client.Do("INFO", "clients"), StringComparison.Ordinal);
        Assert.Equal("PONG", writer.Read().ToString());
    }

    /// <summary>In Redis, a pause of all clients cannot be ended early, because CLIENT UNPAUSE is paused too.</summary>
    [Fact]
    public void Any_client_can_end_a_pause_of_all_clients()
    {
        var (reader, late) = (Fixture.Connect(), Fixture.Connect());
        Assert.Equal("OK", reader.Do("CLIENT", "SETNAME", "reader"));
        Assert.Equal("OK", Client.Do("CLIENT", "PAUSE", "100000000000"));
        Assert.Equal("OK", Client.Do("CLIENT", "PAUSE", "1", "WRITE"));
        reader.Send("PING\r\n");
        WaitForPause("name=reader ");
        late.Do("HELLO", "3");
        Assert.Equal("OK", late.Do("CLIENT", "UNPAUSE"));
        Assert.Equal("PONG", reader.Read().ToString());
    }

    [Fact]
    public void Too_few_arguments_are_refused_in_a_pause_too()
    {
        Assert.Equal("OK", Client.Do("CLIENT", "PAUSE", "100000000000", "WRITE"));
        Assert.Contains("wrong number of arguments", Client.Do("SET", "a"), StringComparison.Ordinal);
    }

    [Fact]
    public void Pause_ends_after_its_timeout()
    {
        var before = Stopwatch.GetTimestamp();
        Assert.Equal("OK", Client.Do("CLIENT", "PAUSE", "100"));
        Assert.Equal("PONG", Client.Do("PING"));
        Assert.InRange(Stopwatch.GetElapsedTime(before).TotalMilliseconds, 99, RawClient.Timeout.TotalMilliseconds);
    }

    [Fact]
    public void Many_concurrent_client_list_requests_do_not_block_other_clients()
    {
        const int RequestsPerClient = 20;

        var clients = Enumerable.Range(0, UsesTls ? LongRun.Count(80, 600) : 600).Select(_ => Fixture.Connect()).ToList();
        Assert.All(clients, client => Assert.Equal("PONG", client.Do("PING"))); // Ensures that every connection has been accepted.
        foreach (var client in clients)
            client.Send(string.Concat(Enumerable.Repeat("CLIENT LIST\r\n", RequestsPerClient)));
        Assert.Equal("PONG", Client.Do("PING"));
        Assert.True(clients[0].Read().Text.Split('\n').Length > clients.Count);
        Assert.Equal("OK", Client.Do("SET", "a", "1"));
    }

    private string Describe(string marker) => Client.Request("CLIENT", "LIST").Text.Split('\n')
        .Single(line => line.Contains(marker, StringComparison.Ordinal));

    private void WaitForPause(string marker) =>
        Assert.True(SpinWait.SpinUntil(() => Describe(marker).Contains("flags=b", StringComparison.Ordinal), RawClient.Timeout));
}
