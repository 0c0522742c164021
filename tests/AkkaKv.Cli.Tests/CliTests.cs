using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Cli.Tests;

public sealed class CliTests
{
    [Fact]
    public void Options_are_parsed_up_to_the_command()
    {
        var options = CliOptions.Parse(["--servers", "a:1,[::1]:2", "--json", "--no-color", "SET", "--raw", "x"], out _);
        Assert.NotNull(options);
        Assert.Equal(["a:1", "::1:2"], options.Servers.Select(server => server.ToString()));
        Assert.Equal(OutputStyle.Json, options.Style);
        Assert.True(options.NoColor);
        Assert.Equal(["SET", "--raw", "x"], options.Command.AsEnumerable());
    }

    [Fact]
    public void Without_arguments_the_three_local_servers_are_tried() => Assert.Equal(
        ["127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003"],
        CliOptions.Parse([], out _)!.Servers.Select(server => server.ToString()));

    [Theory]
    [InlineData("--servers")]
    [InlineData("--servers", "nonsense")]
    [InlineData("--servers", "a:0")]
    [InlineData("--servers", "a:70000")]
    [InlineData("--servers", ",")]
    [InlineData("--unknown")]
    public void Invalid_arguments_print_the_usage_and_exit_with_2(params string[] arguments)
    {
        var (code, _, error) = Run(arguments);
        Assert.Equal(2, code);
        Assert.Contains("Usage:", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Invalid_URI_is_not_repeated_in_the_error()
    {
        Assert.Null(CliOptions.Parse(["-u", "redis://ops:secret@127.0.0.1:port"], out var error));
        Assert.StartsWith("-u: invalid URI", error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_command_is_run_and_its_reply_is_printed()
    {
        using var server = new ScriptedServer("$4\r\nblue\r\n");
        var (code, output, _) = Run(["--servers", server.Address, "GET", "color"]);
        Assert.Equal(0, code);
        Assert.Equal("blue\n", output);
        Assert.Equal(["HELLO 3", "GET color"], server.Received);
    }

    [Fact]
    public void Error_reply_is_explained_and_exits_with_1()
    {
        using var server = new ScriptedServer("-UNCERTAIN the outcome could not be learned in time\r\n");
        var (code, output, _) = Run(["--servers", server.Address, "SET", "a", "b"], isTerminal: true);
        Assert.Equal(1, code);
        Assert.Contains("(error) UNCERTAIN", output, StringComparison.Ordinal);
        Assert.Contains("Unknown whether the command was executed.", output, StringComparison.Ordinal);
    }

    [Fact]
    public void Exit_code_is_2_when_no_server_is_reachable()
    {
        string address;
        using (var server = new ScriptedServer("+OK\r\n"))
            address = server.Address;
        var (code, _, error) = Run(["--servers", address, "GET", "a"]);
        Assert.Equal(2, code);
        Assert.StartsWith("Could not connect to any server:", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Slow_TLS_handshake_is_waited_for_when_no_other_server_answers()
    {
        using var busy = new TcpListener(IPAddress.Loopback, 0);
        busy.Start();
        var console = Task.Run(() => Run(["--servers", $"{busy.LocalEndpoint}", "--tls", "GET", "a"]));

        using (await busy.AcceptSocketAsync())
            await Task.Delay(ServerRotation.ShortConnectTimeout * 1.25);

        var (code, _, error) = await console;
        Assert.Equal(2, code);
        Assert.DoesNotContain(ServerRotation.TimedOut, error, StringComparison.Ordinal);
    }

    [Fact]
    public void Next_server_is_used_when_the_first_is_down()
    {
        string gone;
        using (var server = new ScriptedServer("+OK\r\n"))
            gone = server.Address;
        using var next = new ScriptedServer("+OK\r\n");
        var (code, output, error) = Run(["--servers", $"{gone},{next.Address}", "SET", "a", "b"]);
        Assert.Equal(0, code);
        Assert.Equal("OK\n", output);
        Assert.Contains($"Connected to {next.Address}", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("SET a b")]
    [InlineData("GETDEL a")]
    [InlineData("EVAL script 0")]
    [InlineData("FT.CURSOR READ index 1")]
    [InlineData("CLUSTER RESET")]
    [InlineData("UNKNOWN a")]
    [InlineData("XREAD BLOCK 0 STREAMS a $")]
    public void Write_or_blocking_read_is_not_retried_when_its_connection_is_lost(string command)
    {
        using var dying = new ScriptedServer("");
        using var next = new ScriptedServer("+OK\r\n");
        var (code, _, error) = Run(["--servers", $"{dying.Address},{next.Address}", .. command.Split(' ')]);
        Assert.Equal(2, code);
        Assert.Contains("may or may not have been executed", error, StringComparison.Ordinal);
        Assert.Empty(next.Received);
    }

    [Theory]
    [InlineData("GET a")]
    [InlineData("HGET a field")]
    [InlineData("json.get a")]
    [InlineData("CLUSTER INFO")]
    [InlineData("EVAL_RO script 0")]
    public void Read_is_retried_on_another_server_when_its_connection_is_lost(string command)
    {
        using var dying = new ScriptedServer("");
        using var next = new ScriptedServer("$1\r\n1\r\n");
        var (code, output, error) = Run(["--servers", $"{dying.Address},{next.Address}", .. command.Split(' ')]);
        Assert.Equal(0, code);
        Assert.Equal("1\n", output);
        Assert.Contains("Lost the connection", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Selected_database_is_restored_after_failover()
    {
        using var dying = new ScriptedServer("+OK\r\n", "");
        using var next = new ScriptedServer("+OK\r\n", "$1\r\n1\r\n");
        var (code, output, _) = Run(["--servers", $"{dying.Address},{next.Address}"], "SELECT 3\nGET a\n");
        Assert.Equal((0, "OK\n1\n"), (code, output));
        Assert.Equal(["HELLO 3", "SELECT 3", "GET a"], next.Received);
    }

    [Theory]
    [InlineData("MULTI", "GET a")]
    [InlineData("WATCH a", "SET a 1")]
    public void Transaction_does_not_continue_after_failover(string begin, string command)
    {
        using var dying = new ScriptedServer("+OK\r\n", "");
        using var next = new ScriptedServer("+OK\r\n");
        var (code, _, error) = Run(["--servers", $"{dying.Address},{next.Address}"], $"{begin}\n{command}\nSET b 1\n");
        Assert.Equal(2, code);
        Assert.Contains("Lost the connection", error, StringComparison.Ordinal);
        Assert.Empty(next.Received);
    }

    [Fact]
    public void Piped_input_runs_one_command_per_line()
    {
        using var server = new ScriptedServer("+OK\r\n", "_\r\n", "-ERR no\r\n");
        var (code, output, _) = Run(["--servers", server.Address], "SET a \"two words\"\n\nGET b\nFOO\n");
        Assert.Equal(1, code);
        Assert.Equal("OK\n\nERR no\n", output);
        Assert.Equal(["HELLO 3", "SET a two words", "GET b", "FOO"], server.Received);
    }

    [Fact]
    public void Options_of_redis_cli_are_accepted()
    {
        var options = CliOptions.Parse(["-h", "a", "-p", "5", "-n", "3", "-a", "secret", "-r", "2", "--csv", "-x", "SET", "k"], out _)!;
        Assert.Equal(["a:5"], options.Servers.Select(server => server.ToString()));
        Assert.Equal(("3", "secret", 2), (options.Database, options.Password, options.RepeatCount));
        Assert.Equal((OutputStyle.Csv, true), (options.Style, options.ReadsLastArgumentFromInput));
        options = CliOptions.Parse(["-u", "redis://me:p%40ss@b:6/2"], out _)!;
        Assert.Equal(("b:6", "p@ss", "2"), (options.Servers.Single().ToString(), options.Password, options.Database));
        Assert.True(CliOptions.Parse(["-h"], out _)!.ShowsHelp);
    }

    [Theory]
    [InlineData("-secret")]
    [InlineData("--tls")]
    [InlineData("--")]
    [InlineData("-p:5")]
    [InlineData("--user=a b")]
    [InlineData("@file")]
    public void Values_and_commands_may_look_like_options(string text)
    {
        var options = CliOptions.Parse(["-a", text, "-r", "-1", "SET", text, "-x"], out _)!;

        Assert.Equal((text, -1, false), (options.Password, options.RepeatCount, options.ReadsLastArgumentFromInput));
        Assert.Equal(["SET", text, "-x"], options.Command.AsEnumerable());
    }

    [Fact]
    public void Later_options_override_earlier_ones()
    {
        var options = CliOptions.Parse("--raw --json --raw -p 1 -a first -u redis://:second@b:2 -p 3 -n=4".Split(' '), out _)!;

        Assert.Equal((OutputStyle.Raw, "second", "4"), (options.Style, options.Password, options.Database));
        Assert.Equal("b:3", options.Servers.Single().ToString());
    }

    [Theory]
    [InlineData("-p", "-p needs a value")]
    [InlineData("-a  --raw PING", "-a needs a value")]
    [InlineData("-p 1 -p", "-p needs a value")]
    [InlineData("-p 0 -p 1 PING", "-p: invalid value '0'")]
    [InlineData("-s here", "-s: invalid value 'here'")]
    [InlineData("-a secret --colour PING", "unknown option --colour")]
    [InlineData("-xr 1", "unknown option -xr")]
    public void Invalid_option_is_named(string arguments, string expected)
    {
        Assert.Null(CliOptions.Parse(arguments.Split(' '), out var error));
        Assert.Equal(expected, error);
    }

    [Fact]
    public void Binary_input_and_output_are_unmodified()
    {
        using var server = new ScriptedServer("+OK\r\n", "*2\r\n$1\r\na\r\n:7\r\n");
        using var output = new MemoryStream();
        using var input = new MemoryStream([0x62, 0x0a]);
        var host = new CliHost(TextReader.Null, TextWriter.Null, TextWriter.Null) { BinaryInput = input, BinaryOutput = output };
        Assert.Equal(0, CliProgram.Run(["--servers", server.Address, "-x", "SET", "a"], host));
        Assert.Equal(0, CliProgram.Run(["--servers", server.Address, "--raw", "MGET", "a"], host));
        Assert.Equal(["HELLO 3", "SET a b\n", "HELLO 3", "MGET a"], server.Received);
        Assert.Equal("OK\na\n7\n"u8.ToArray(), output.ToArray());
    }

    [Fact]
    public void Subscriber_prints_messages_until_an_error_arrives()
    {
        using var server = new ScriptedServer(
            ">3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n>3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$2\r\nhi\r\n-ERR over\r\n");
        var (code, output, _) = Run(["--servers", server.Address, "--csv", "SUBSCRIBE", "c"]);
        Assert.Equal(1, code);
        Assert.Equal("\"subscribe\",\"c\",1\n\"message\",\"c\",\"hi\"\nERROR,\"ERR over\"\n", output);
    }

    [Fact]
    public void An_unbalanced_quote_is_not_sent()
    {
        using var server = new ScriptedServer("+OK\r\n");
        var (code, _, error) = Run(["--servers", server.Address], "SET a \"b\n");
        Assert.Equal(1, code);
        Assert.Contains("Not executed", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Help_and_timings_are_built_in_commands()
    {
        using var server = new ScriptedServer(
            "%1\r\n$3\r\nget\r\n%3\r\n$7\r\nsummary\r\n$5\r\nReads\r\n$5\r\ngroup\r\n$6\r\nstring\r\n"
            + "$9\r\narguments\r\n*1\r\n%1\r\n$12\r\ndisplay_text\r\n$3\r\nkey\r\n",
            "+OK\r\n");
        var output = new StringWriter { NewLine = "\n" };
        var host = new CliHost(TextReader.Null, output, TextWriter.Null);
        using var connection = new RedirectingConnection([server.Parsed], database: "0");
        var shell = new Shell(connection, host, OutputStyle.Human, hasColor: false);

        Assert.True(shell.TryRunBuiltIn("help get"));
        Assert.Equal("GET key\n  Reads\n", output.ToString());
        output.GetStringBuilder().Clear();
        Assert.True(shell.TryRunBuiltIn("help @STRING"));
        Assert.True(shell.TryRunBuiltIn("help @json"));
        Assert.Equal("GET key\n  Reads\nUnknown group '@json'. The groups are: @string\n", output.ToString());
        Assert.True(shell.TryRunBuiltIn(":time"));
        Assert.False(shell.TryRunBuiltIn("GET a"));
        shell.Execute([Encoding.UTF8.GetBytes("PING")]);
        Assert.Matches(@"OK\n\(\d+\.\d\d ms\)\n$", output.ToString());
    }

    [Fact]
    public void Help_topics_are_completed()
    {
        var docs = "%1\r\n+json.set\r\n%1\r\n+group\r\n+json\r\n"u8;
        new ReplyReader().Read(docs, out var reply, out _);
        var reference = new CommandReference();
        reference.Load(reply!);

        Assert.Equal(["JSON.SET"], reference.Complete("JSON."));
        Assert.Equal(["help @json", "help json.set"], reference.Complete("help "));
        Assert.Equal(["help @json"], reference.Complete("help @"));
    }

    [Theory]
    [InlineData]
    [InlineData("--raw")]
    [InlineData("--csv")]
    [InlineData("--json")]
    public void Deepest_document_is_printed_inside_a_transaction(params string[] style)
    {
        const int Depth = 127;
        using var server = new ScriptedServer($"*1\r\n*1\r\n{string.Concat(Enumerable.Repeat("*2\r\n+[\r\n", Depth))}:4711\r\n");

        var (code, output, _) = Run(["--servers", $"{server.Parsed}", .. style, "EXEC"], isTerminal: true);

        Assert.Equal(0, code);
        Assert.Contains("4711", output, StringComparison.Ordinal);
        Assert.InRange(output.Count('['), Depth, (2 * Depth) + 2);
    }

    private static (int Code, string Output, string Error) Run(string[] arguments, string input = "", bool isTerminal = false)
    {
        var output = new StringWriter { NewLine = "\n" };
        var error = new StringWriter { NewLine = "\n" };
        var host = new CliHost(new StringReader(input), output, error) { OutputIsTerminal = isTerminal, NoColor = true };
        return (CliProgram.Run(arguments, host), output.ToString(), error.ToString());
    }
}
