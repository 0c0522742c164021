using System.Text;
using AkkaKv.RespClient;

namespace AkkaKv.Cli.Tests;

public sealed class RedirectionTests
{
    private const string Ok = "+OK\r\n";
    private const string Queued = "+QUEUED\r\n";
    private const string Aborted = "-EXECABORT discarded\r\n";
    private const string NoSlots = "-NOPERM no cluster|slots\r\n";

    [Fact]
    public void Redirection_is_followed_silently_with_login_protocol_and_database()
    {
        using var owner = new ScriptedServer(Ok, "+blue\r\n", "+PONG\r\n");
        using var first = new ScriptedServer(Ok, Ok, Moved(owner), Slots(owner.Parsed));

        var result = Run(first, "AUTH ada secret", "HELLO 2", "SELECT 3", "GET color", "PING");

        Assert.Equal((0, "OK||OK|blue|PONG|", ""), result);
        Assert.Equal(["HELLO 2 AUTH ada secret", "SELECT 3", "GET color", "PING"], owner.Received);
    }

    [Fact]
    public void Other_servers_of_the_shard_replace_a_dead_or_lost_one()
    {
        using var dead = new ScriptedServer { HelloReply = "" };
        using var second = new ScriptedServer(Ok);
        using var third = new ScriptedServer("+1\r\n");
        using var first = new ScriptedServer(Moved(dead), Slots(dead.Parsed, second.Parsed, third.Parsed));

        var (code, output, error) = Run(first, "SET k 1", "GET k");

        Assert.Equal((0, "OK|1|"), (code, output));
        Assert.Equal($"Lost the connection to {second.Address}; connected to {third.Address}.|", error);
    }

    [Fact]
    public void Unreachable_shard_fails_its_command_and_leaves_the_others_usable()
    {
        using var dead = new ScriptedServer { HelloReply = "" };
        using var first = new ScriptedServer(Moved(dead), NoSlots, "+PONG\r\n");
        using var connection = new RedirectingConnection([first.Parsed], database: "0");

        Assert.Contains(dead.Address, Assert.Throws<ServerLostException>(() => connection.Execute(Command("SET k 1"))).Message);
        Assert.Equal("PONG", connection.Execute(Command("PING")).Text);
    }

    [Fact]
    public void Redirections_are_bounded()
    {
        using var server = new ScriptedServer();
        server.Add([.. Enumerable.Range(0, 40).Select(i => i % 2 == 0 ? Moved(server) : NoSlots)]);

        var (code, output, _) = Run(server, "GET k");

        Assert.Equal((1, $"MOVED 7 {server.Address}|"), (code, output));
        Assert.Equal(9, server.Received.Count(static command => command == "GET k"));
    }

    [Fact]
    public void Error_of_a_script_outside_cluster_mode_is_not_followed()
    {
        using var other = new ScriptedServer();
        using var server = new ScriptedServer(Moved(other), "-ERR This instance has cluster support disabled\r\n");

        Assert.Equal((1, $"MOVED 7 {other.Address}|", ""), Run(server, "FCALL f 0"));
        Assert.Empty(other.Received);
    }

    [Fact]
    public void Transaction_moves_as_a_whole_and_its_database_stays_selected()
    {
        using var last = new ScriptedServer(Ok, "+v\r\n");
        using var owner = new ScriptedServer(Ok, Queued, Queued, "*2\r\n+OK\r\n:1\r\n", Moved(last), NoSlots);
        using var first = new ScriptedServer(Ok, Queued, Moved(owner), Ok, NoSlots);

        Assert.Equal((0, "OK|QUEUED|QUEUED|OK|1|v|", ""), Run(first, "MULTI", "SELECT 2", "INCR n", "EXEC", "GET k"));
        Assert.Equal(["HELLO 3", "MULTI", "SELECT 2", "INCR n", "EXEC", "GET k", "CLUSTER SLOTS"], owner.Received);
        Assert.Equal(["HELLO 3", "SELECT 2", "GET k"], last.Received);
    }

    [Fact]
    public void Transaction_whose_slot_has_moved_before_exec_is_repeated()
    {
        using var owner = new ScriptedServer(Ok, Queued, "*1\r\n:1\r\n");
        using var first = new ScriptedServer(Ok, Queued, Moved(owner), "-ERR DISCARD without MULTI\r\n", NoSlots);

        Assert.Equal((0, "OK|QUEUED|1|", ""), Run(first, "MULTI", "INCR n", "EXEC"));
        Assert.Equal(["HELLO 3", "MULTI", "INCR n", "EXEC"], owner.Received);
    }

    [Fact]
    public void Transaction_with_keys_of_two_shards_is_aborted()
    {
        using var first = new ScriptedServer();
        using var second = new ScriptedServer(Ok, Moved(first), Moved(first), Aborted);
        first.Add(Ok, Queued, Moved(second), Ok, NoSlots);

        Assert.Equal(1, Run(first, "MULTI", "INCR a", "INCR b", "DECR a", "EXEC").Code);
        Assert.Equal(["HELLO 3", "MULTI", "INCR a", "DECR a", "EXEC"], second.Received);
        Assert.DoesNotContain("EXEC", first.Received);
    }

    [Fact]
    public void Commands_are_not_sent_to_a_shard_that_refuses_multi()
    {
        using var owner = new ScriptedServer("-LOADING starting\r\n", Ok, Ok);
        using var first = new ScriptedServer(Ok, Moved(owner), Ok, NoSlots);

        Assert.Equal(2, Run(first, "MULTI", "INCR a", "DECR a", "EXEC").Code);
        Assert.Equal(["HELLO 3", "MULTI"], owner.Received);
    }

    [Fact]
    public void Watch_is_followed_and_then_pins_the_connection_until_exec()
    {
        using var first = new ScriptedServer();
        using var owner = new ScriptedServer(Ok, Moved(first), Ok, Queued, "_\r\n", Moved(first), NoSlots);
        first.Add(Moved(owner), NoSlots, "+v\r\n");

        var (code, output, _) = Run(first, "WATCH b", "GET a", "MULTI", "INCR b", "EXEC", "GET a");

        Assert.Equal((1, $"OK|MOVED 7 {first.Address}|OK|QUEUED||v|"), (code, output));
        Assert.Equal(["HELLO 3", "WATCH b", "GET a", "MULTI", "INCR b", "EXEC", "GET a", "CLUSTER SLOTS"], owner.Received);
    }

    [Fact]
    public void Shard_channel_is_subscribed_at_its_shard()
    {
        using var owner = new ScriptedServer(">1\r\n+ssubscribe\r\n-ERR closing\r\n");
        using var first = new ScriptedServer(Moved(owner), NoSlots);

        Assert.Equal((1, "ssubscribe|ERR closing|", ""), Run(first, "SSUBSCRIBE news"));
    }

    private static string Moved(ScriptedServer server) => $"-MOVED 7 {server.Address}\r\n";

    private static string Slots(params ServerAddress[] servers) =>
        $"*2\r\n*3\r\n:0\r\n:6\r\n*0\r\n*{2 + servers.Length}\r\n:7\r\n:16383\r\n"
        + string.Concat(servers.Select(static server => $"*2\r\n+{server.Host}\r\n:{server.Port}\r\n"));

    private static ReadOnlyMemory<byte>[] Command(string line) =>
        [.. line.Split(' ').Select(static argument => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(argument))];

    private static (int Code, string Output, string Error) Run(ScriptedServer server, params string[] lines)
    {
        var (output, error) = (new StringWriter(), new StringWriter());
        var code = CliProgram.Run(["--servers", server.Address], new CliHost(new StringReader(string.Join('\n', lines)), output, error));
        return (code, output.ToString().ReplaceLineEndings("|"), error.ToString().ReplaceLineEndings("|"));
    }
}
