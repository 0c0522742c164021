using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using AkkaKv.Gateway.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Commands;

/// <summary>
/// Runs an example of every command. The files in <c>Examples</c> use the format of redis-cli: a command follows <c>&gt;</c>, its reply is
/// below it, and <c>…</c> matches text that varies. Each example starts with a new connection and no data.
/// </summary>
public sealed class ExampleTests
{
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
            var received = new StringBuilder();
            foreach (var line in lines.Where(static line => line.StartsWith("> ", StringComparison.Ordinal)))
            {
                client.Send(line[2..] + "\r\n");
                received.Append(line).Append('\n').Append(Format(client.Read(), 0)).Append('\n');
            }

            var expected = Regex.Escape(string.Join('\n', lines) + "\n").Replace("…", ".*", StringComparison.Ordinal);
            if (!Regex.IsMatch(received.ToString(), $"^{expected}$", RegexOptions.Singleline))
                mismatches.Append(CultureInfo.InvariantCulture, $"# {command}\n{received}\n");
        }

        Assert.True(mismatches.Length == 0, $"These replies differ from their examples:\n{mismatches}");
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
