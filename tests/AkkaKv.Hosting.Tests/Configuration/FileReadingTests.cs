using System.Text;
using AkkaKv.Hosting.Configuration;

namespace AkkaKv.Hosting.Tests.Configuration;

/// <summary>Encodings, includes, and files that are not meant for AkkaKv.</summary>
public sealed class FileReadingTests : IDisposable
{
    private const string Password = "pässwört€";

    private static readonly string Text = Sample.With($"requirepass = \"{Password}\"");
    private static readonly Encoding Windows1252 = CodePagesEncodingProvider.Instance.GetEncoding(1252)!;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("utf-8", false, "\r\n")]
    [InlineData("utf-8", false, "\r")]
    [InlineData("utf-8", true, "\n")]
    [InlineData("utf-16", true, "\r\n")]
    [InlineData("utf-16", false, "\r\n")]
    [InlineData("utf-16BE", true, "\n")]
    public void Unicode_file_is_read_without_a_warning(string name, bool hasByteOrderMark, string lineEnd)
    {
        var encoding = Encoding.GetEncoding(name);
        var text = $"{(hasByteOrderMark ? "\uFEFF" : "")}# A comment\n{Text}".ReplaceLineEndings(lineEnd);

        var options = SettingsReader.Read(_folder.Write("a.conf", encoding.GetBytes(text)));

        Assert.Equal(Password, options.Requirepass);
        Assert.Empty(options.Source.Warnings);
    }

    [Fact]
    public void Windows_1252_file_is_read_with_a_warning()
    {
        var file = _folder.Write("a.conf", Windows1252.GetBytes(Text));

        var options = SettingsReader.Read(file);

        Assert.Equal(Password, options.Requirepass);
        Assert.StartsWith(
            $"{file}: line 7: akkakv.requirepass: the value is not valid UTF-8", Assert.Single(options.Source.Warnings),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Windows_1252_comment_does_not_change_a_password_in_UTF_8()
    {
        var file = _folder.Write("a.conf", [.. Windows1252.GetBytes("# Größe\n"), .. Encoding.UTF8.GetBytes(Text)]);
        var options = SettingsReader.Read(file);

        Assert.Equal(Password, options.Requirepass);
        Assert.Empty(options.Source.Warnings);
    }

    [Theory]
    [InlineData("include \"more/limits.conf\"")]
    [InlineData("include \"more/limits\", reads = lease")]
    [InlineData("include file(\"more/limits.conf\") # a comment")]
    [InlineData("include required(file(\"more/limits.conf\"))")]
    public void Include_is_relative_to_its_file_and_applies_in_place(string include)
    {
        _folder.Write("more/limits.conf", "max-clients = 7\nlease = 1s\ninclude \"password.json\"");
        _folder.Write("more/password.json", """{ "requirepass": "secret" }""");

        var options = SettingsReader.Read(_folder.Write("a.conf", Sample.With($"max-clients = 6\n{include}\nlease = 2s")));

        Assert.Equal((7, TimeSpan.FromSeconds(2), "secret"), (options.MaxClients, options.Lease, options.Requirepass));
    }

    [Theory]
    [InlineData("akkakv.lease = soon", ": akkakv.lease: invalid duration")]
    [InlineData("\nakkakv {", ": line 2: unclosed '{'")]
    [InlineData("include \"b.conf\"", ": line 1: includes are nested")]
    [InlineData("include required(\"c.conf\")", ": line 1: the included file")]
    [InlineData("include url(\"http://example.org/c.conf\")", ": line 1: invalid include")]
    public void Error_in_an_included_file_names_that_file(string text, string problem)
    {
        var included = _folder.Write("b.conf", text);
        var file = _folder.Write("a.conf", $"{Text}\ninclude \"b.conf\"");

        Assert.StartsWith(included + problem, ErrorOf(file), StringComparison.Ordinal);
    }

    [Fact]
    public void Include_of_settings_into_a_list_is_an_error()
    {
        var included = _folder.Write("b.conf", "id = 1");
        var file = _folder.Write("a.conf", "akkakv.servers = [\ninclude \"b.conf\"\n]");

        Assert.StartsWith($"{included}: line 1: unexpected '=' in a list", ErrorOf(file), StringComparison.Ordinal);
    }

    [Fact]
    public void Missing_optional_include_is_a_warning()
    {
        var file = _folder.Write("a.conf", $"include \"b.conf\"\n{Text}");

        Assert.Equal(
            $"{file}: line 1: the included file {_folder.At("b.conf")} does not exist, and is ignored",
            Assert.Single(SettingsReader.Read(file).Source.Warnings));
    }

    [Fact]
    public void Redis_configuration_is_recognized_and_its_directives_are_mapped()
    {
        var file = _folder.Write("redis.conf", """
            # akkakv { } is not here
            bind 127.0.0.1 -::1
            dir /var/lib/akkakv.old
            requirepass hunter2
            user worker on >hunter3 ~* &* +@all
            MAXMEMORY 2gb
            activedefrag yes
            """);

        var lines = ErrorOf(file).Split("\n  ");

        Assert.StartsWith($"{file}: this is a Redis configuration file", lines[0], StringComparison.Ordinal);
        Assert.Equal(
            ["bind: host, in an entry of servers", "dir: data-directory", "requirepass: requirepass", "user: a line of the users-file",
                "MAXMEMORY: max-memory"],
            lines[1..]);
    }

    [Fact]
    public void No_truncated_or_damaged_file_crashes_the_reader()
    {
        var text = $$"""
            akkakv { servers = [{{Sample.Server(1, 1, 2, 3)}}]
              tls { clients = off }, requirepass = ${?NO_SUCH_VARIABLE}"a\\b" # c
            }
            akka.x = [1, ${akkakv.tls}]
            """;
        var damaged = Enumerable.Range(0, text.Length)
            .SelectMany(i => (string[])[text[..i], text.Remove(i, 1), text.Insert(i, $"{"\n,=\"$[{"[i % 7]}")]);

        Assert.All(damaged, variant =>
            Assert.True(Record.Exception(() => SettingsReader.Parse(variant, "test")) is null or ConfigurationProblemException));
    }

    private static string ErrorOf(string file) => Assert.Throws<ConfigurationProblemException>(() => SettingsReader.Read(file)).Message;
}
