using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using AkkaKv.Gateway.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests;

/// <summary>
/// An example of each command, as redis-cli shows it: in the files of <c>Examples</c> commands stand behind <c>&gt;</c>, and below them
/// what is answered, where <c>…</c> is different each time. Each example begins with a new connection and no data.
/// </summary>
public sealed class ExampleTests
{
    private static readonly (string Command, string[] Lines)[] Examples =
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
    public void Commands_answer_as_in_their_examples()
    {
        using var fixture = new GatewayFixture();
        var wrong = new StringBuilder();
        foreach (var (command, lines) in Examples)
        {
            using var client = new RawClient(fixture.Endpoint, fixture.Tls());
            client.Ask("FLUSHALL");
            var said = new StringBuilder();
            foreach (var line in lines.Where(static line => line.StartsWith("> ", StringComparison.Ordinal)))
            {
                client.Send(line[2..] + "\r\n");
                said.Append(line).Append('\n').Append(Shown(client.Read(), 0)).Append('\n');
            }

            var expected = Regex.Escape(string.Join('\n', lines) + "\n").Replace("…", ".*", StringComparison.Ordinal);
            if (!Regex.IsMatch(said.ToString(), $"^{expected}$", RegexOptions.Singleline))
                wrong.Append(CultureInfo.InvariantCulture, $"# {command}\n{said}\n");
        }

        Assert.True(wrong.Length == 0, $"These answer otherwise:\n{wrong}");
    }

    private static string Shown(RespValue reply, int indent) => reply.Kind switch
    {
        RespKind.Null => "(nil)",
        RespKind.Integer => $"(integer) {reply.Text}",
        RespKind.Error => $"(error) {reply.Text}",
        RespKind.BulkString => Quoted(reply.Bytes.Span),
        RespKind.Array when reply.Items.Count == 0 => "(empty array)",
        RespKind.Array => string.Join('\n' + new string(' ', indent), reply.Items.Select((item, i) =>
        {
            var number = $"{i + 1}".PadLeft($"{reply.Items.Count}".Length) + ") ";
            return number + Shown(item, indent + number.Length);
        })),
        _ => reply.Text,
    };

    private static string Quoted(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder("\"");
        foreach (var letter in Encoding.Latin1.GetString(bytes))
        {
            text.Append(letter switch
            {
                '"' or '\\' => $"\\{letter}",
                '\n' => "\\n",
                '\r' => "\\r",
                '\t' => "\\t",
                '\a' => "\\a",
                '\b' => "\\b",
                < ' ' or > '~' => $"\\x{(int)letter:x2}",
                _ => $"{letter}",
            });
        }

        return text.Append('"').ToString();
    }
}
