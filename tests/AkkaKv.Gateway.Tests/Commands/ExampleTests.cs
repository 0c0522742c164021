using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using AkkaKv.Gateway.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>
/// Runs an example of every command. The files in <c>Examples</c> use the format of redis-cli: a command follows <c>&gt;</c>, its reply is
/// below it, and <c>…</c> matches text that varies within a line. On a line of its own, it matches any lines of one reply. Each example
/// starts with a new connection and no data.
/// </summary>
public sealed class ExampleTests
{
    private const string Prompt = "> ";

    internal static readonly (string Command, string[] Lines)[] Examples =
    [
        .. from file in Directory.EnumerateFiles(Path.Combine(AppContext.BaseDirectory, "Examples")).Order(StringComparer.Ordinal)
           from example in ("\n" + File.ReadAllText(file).TrimEnd()).Split("\n# ").Skip(1)
           let lines = example.TrimEnd().Split('\n')
           select (lines[0], lines[1..]),
    ];

    [Fact]
    public void Every_command_has_an_example()
    {
        var names = CommandTable.AllWithSubcommands
            .Where(static row => row is not LocalCommand { Subcommands.IsEmpty: false })
            .Select(static row => row.Name.Replace('|', ' ').ToUpperInvariant());
        Assert.Equal(names.Order(StringComparer.Ordinal), Examples.Select(static example => example.Command).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Replies_match_the_examples()
    {
        using var fixture = new GatewayFixture();
        var mismatches = new StringBuilder();
        foreach (var (command, lines) in Examples)
        {
            using var client = new RawClient(fixture.Endpoint, fixture.Tls());
            client.Request("FLUSHALL");
            var received = Transcribe(client, lines);
            if (!Matches(lines, received))
                mismatches.Append(CultureInfo.InvariantCulture, $"# {command}\n{received}\n");
        }

        Assert.True(mismatches.Length == 0, $"These replies differ from their examples:\n{mismatches}");
    }

    /// <summary>SUBSCRIBE replies once for each channel.</summary>
    [Theory]
    [InlineData("> SUBSCRIBE a|…", true)]
    [InlineData("> SUBSCRIBE a b|…", false)]
    [InlineData("> SUBSCRIBE a b|…|> PING|…", false)]
    public void Wildcard_does_not_hide_an_extra_reply(string example, bool matches)
    {
        using var fixture = new GatewayFixture();
        var lines = example.Split('|');

        Assert.Equal(matches, Matches(lines, Transcribe(fixture.Connect(), lines)));
    }

    [Theory]
    [InlineData("> A|(integer) …", "> A|(integer) 1", true)]
    [InlineData("> A|1) …", "> A|1) 1|2) 2", false)]
    [InlineData("> A|…|> B|OK", "> A|1) 1|2) 2|> B|OK", true)]
    [InlineData("> A|…|> B|OK", "> A|1) 1|> B|(nil)|> B|OK", false)]
    public void Wildcard_stays_within_its_line_or_reply(string example, string received, bool matches) =>
        Assert.Equal(matches, Matches(example.Split('|'), received.Replace('|', '\n') + "\n"));

    /// <summary>Returns the commands of an example, each with one reply, and then the replies that are left over.</summary>
    private static string Transcribe(RawClient client, string[] lines)
    {
        var received = new StringBuilder();
        foreach (var line in lines.Where(static line => line.StartsWith(Prompt, StringComparison.Ordinal)))
        {
            client.SendInline(line[Prompt.Length..]);
            received.Append(line).Append('\n').Append(Format(client.Read(), 0)).Append('\n');
        }

        // The server sends all replies before it closes a half-closed connection.
        client.EndSending();
        return client.ReadToEnd() is [_, ..] extra ? $"{received}{Prompt}(no command)\n{extra}\n" : received.ToString();
    }

    private static bool Matches(string[] lines, string received)
    {
        var patterns = lines.Select(static line =>
            line == "…" ? $"(?:(?!{Prompt}).*\n)+" : Regex.Escape(line).Replace("…", ".*", StringComparison.Ordinal) + "\n");
        return Regex.IsMatch(received, $@"\A{string.Concat(patterns)}\z");
    }

    private static string Format(RespValue reply, int indent) => reply.Kind switch
    {
        RespKind.Null => "(nil)",
        RespKind.Integer => $"(integer) {reply.Text}",
        RespKind.Error => $"(error) {reply.Text}",
        RespKind.BulkString => Quote(reply.Bytes.Span),
        RespKind.Array when reply.Items.Count == 0 => "(empty array)",
        RespKind.Array => string.Join('\n' + new string(' ', indent), reply.Items.Select((item, i) =>
        {
            var number = $"{i + 1}".PadLeft($"{reply.Items.Count}".Length) + ") ";
            return number + Format(item, indent + number.Length);
        })),
        _ => reply.Text,
    };

    private static string Quote(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder("\"");
        foreach (var character in Encoding.Latin1.GetString(bytes))
        {
            text.Append(character switch
            {
                '"' or '\\' => $"\\{character}",
                '\n' => "\\n",
                '\r' => "\\r",
                '\t' => "\\t",
                '\a' => "\\a",
                '\b' => "\\b",
                < ' ' or > '~' => $"\\x{(int)character:x2}",
                _ => $"{character}",
            });
        }

        return text.Append('"').ToString();
    }
}
