namespace AkkaKv.RespClient.Tests;

public sealed class LoginTests
{
    private const string Ok = "+OK\r\n";
    private const string UnknownHello = "-ERR unknown command `HELLO`, with args beginning with: `3`, `AUTH`, `default`, `secret`\r\n";

    [Theory]
    [InlineData("default", Ok, "AUTH secret")]
    [InlineData("ops", Ok, "AUTH ops secret")]
    [InlineData("default", "-ERR Client sent AUTH, but no password is set\r\n", "AUTH secret")]
    public void Server_without_HELLO_receives_AUTH(string user, string reply, string expected)
    {
        using var server = new ScriptedServer(reply, "+PONG\r\n") { HelloReply = UnknownHello };
        using var connection = new FailoverConnection([server.Parsed with { Credentials = new(user, "secret") }]);
        Assert.Equal("PONG", connection.Execute("PING").Text);
        Assert.Equal([$"HELLO 3 AUTH {user} secret", expected, "PING"], server.Received);
    }

    [Theory]
    [InlineData("-ERR invalid password\r\n", "ERR invalid password")]
    [InlineData("-ERR unknown command `AUTH`, with args beginning with: `secret`\r\n", "neither HELLO nor AUTH")]
    public void Failed_login_is_reported_without_the_password(string reply, string expected)
    {
        using var server = new ScriptedServer(reply) { HelloReply = UnknownHello };
        using var connection = new FailoverConnection([server.Parsed with { Credentials = new("default", "secret") }]);
        var message = Assert.Throws<ServerLostException>(connection.EnsureConnected).Message;
        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PING", Ok, "ops secret")]
    [InlineData("AUTH other", Ok, "default other")]
    [InlineData("auth shop other", Ok, "shop other")]
    [InlineData("AUTH shop wrong", "-WRONGPASS invalid username-password pair\r\n", "ops secret")]
    [InlineData("HELLO 3 SETNAME auth AUTH shop other", null, "shop other")]
    public void Last_successful_login_is_repeated_after_failover(string command, string? reply, string expected)
    {
        using var dying = new ScriptedServer(reply is null ? [] : [reply]);
        using var next = new ScriptedServer("$1\r\n1\r\n");
        var credentials = new Credentials("ops", "secret");
        using var connection = new FailoverConnection(
            [dying.Parsed with { Credentials = credentials }, next.Parsed with { Credentials = credentials }]);
        connection.Execute(command.Split(' '));
        Assert.Equal("1", connection.Execute("GET", "a").Text);
        Assert.Equal([$"HELLO 3 AUTH {expected}", "GET a"], next.Received);
    }
}
