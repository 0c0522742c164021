using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using AkkaKv.RespClient;

namespace AkkaKv.Cli;

/// <summary>Defines the console's options. As in redis-cli, they take effect in their order, so a later one overrides an earlier.</summary>
internal sealed class ConsoleCommandLine
{
    /// <summary>The error does not repeat the value, because that may contain a password.</summary>
    private const string InvalidUri = "-u: invalid URI (expected redis://[user:password@]host[:port][/database], or rediss:// for TLS)";

    private readonly Command _command = new("akkakv");
    private readonly Dictionary<string, Func<CliOptions, CliOptions>> _flags = [];
    private readonly Dictionary<string, Setter> _setters = [];

    public ConsoleCommandLine()
    {
        AddFlag("--raw", static options => options with { Style = OutputStyle.Raw });
        AddFlag("--json", static options => options with { Style = OutputStyle.Json });
        AddFlag("--csv", static options => options with { Style = OutputStyle.Csv });
        AddFlag("--no-color", static options => options with { NoColor = true });
        AddFlag("--help", static options => options with { ShowsHelp = true });
        AddFlag("--tls", static options => options with { Tls = TlsOf(options) });
        AddFlag("-x", static options => options with { ReadsLastArgumentFromInput = true });
        AddOption("--servers", WithServers);
        AddOption("-s", WithServers);
        AddOption("-u", WithUri);
        AddOption("-h", static (options, host) => options with { Servers = [options.Servers[0] with { Host = host }] });
        AddOption("-p", static (options, text) =>
            NumberOf(text) is > 0 and < 65_536 and var port ? options with { Servers = [options.Servers[0] with { Port = port }] } : null);
        AddOption("-a", static (options, password) => options with { Password = password });
        AddOption("--user", static (options, user) => options with { User = user });
        AddOption("--cacert", static (options, file) => options with { Tls = TlsOf(options) with { CaFile = file } });
        AddOption("--cert", static (options, file) => options with { Tls = TlsOf(options) with { CertificateFile = file } });
        AddOption("--key", static (options, file) => options with { Tls = TlsOf(options) with { KeyFile = file } });
        AddOption("-n", static (options, text) => NumberOf(text) >= 0 ? options with { Database = text } : null);
        AddOption("-r", static (options, text) => NumberOf(text) is { } count ? options with { RepeatCount = count } : null);
        AddOption("-i", WithInterval);
    }

    /// <summary>Applies an option's value. Returns null if the value is invalid.</summary>
    private delegate CliOptions? Setter(CliOptions options, string value);

    /// <inheritdoc cref="CliOptions.Parse"/>
    public CliOptions? Parse(IReadOnlyList<string> arguments, out string error)
    {
        var rest = new Queue<string>(arguments);
        var configuration = new ParserConfiguration { EnablePosixBundling = false, ResponseFileTokenReplacer = null };
        var parsed = _command.Parse(TakeOptions(rest), configuration);
        if (parsed.Errors.Count > 0)
        {
            error = parsed.UnmatchedTokens is [var unknown, ..] ? $"unknown option {unknown}" : parsed.Errors[0].Message;
            return null;
        }

        error = "";
        var options = new CliOptions { Command = [.. rest] };
        foreach (var (index, token) in parsed.Tokens.Index().Where(static pair => pair.Item.Type == TokenType.Option))
        {
            options = _flags.TryGetValue(token.Value, out var flag)
                ? flag(options)
                : _setters[token.Value](options, parsed.Tokens[index + 1].Value)!;
        }

        return options;
    }

    private static Tls TlsOf(CliOptions options) => options.Tls ?? new Tls();

    private static int? NumberOf(string text) =>
        int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static CliOptions? WithServers(CliOptions options, string list) =>
        ServerAddress.TryParseList(list, out var servers) ? options with { Servers = servers } : null;

    private static CliOptions? WithInterval(CliOptions options, string text) =>
        double.TryParse(text, CultureInfo.InvariantCulture, out var seconds) && seconds is >= 0 and < 1e6
            ? options with { Interval = TimeSpan.FromSeconds(seconds) }
            : null;

    private static CliOptions? WithUri(CliOptions options, string text)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out var uri) || uri.Scheme is not ("redis" or "rediss"))
            return null;
        var (server, user, password) = ServerAddress.ParseUri(uri);
        return options with
        {
            Servers = [server],
            Tls = uri.Scheme == "rediss" ? TlsOf(options) : options.Tls,
            User = user ?? options.User,
            Password = password ?? options.Password,
            Database = uri.AbsolutePath.Length > 1 ? uri.AbsolutePath[1..] : options.Database,
        };
    }

    /// <summary>
    /// Takes the arguments before the command, and joins each option with its value. The parser would otherwise also look for options
    /// inside the command, as in <c>ZRANGE key 0 -1</c>, and inside a password.
    /// </summary>
    private List<string> TakeOptions(Queue<string> arguments)
    {
        var options = new List<string>();
        while (arguments.TryPeek(out var next) && CliOptions.IsOption(next))
        {
            var option = arguments.Dequeue();
            if (_setters.ContainsKey(option))
                option += arguments.TryDequeue(out var value) ? $"={value}" : "=";

            // Without a host, -h asks for help.
            options.Add(option == "-h=" ? "--help" : option);
        }

        return options;
    }

    private void AddFlag(string name, Func<CliOptions, CliOptions> apply)
    {
        _flags.Add(name, apply);
        _command.Options.Add(new Option<bool>(name) { Arity = ArgumentArity.Zero });
    }

    private void AddOption(string name, Setter apply)
    {
        var option = new Option<string[]>(name) { Arity = ArgumentArity.ZeroOrMore };
        option.Validators.Add(result =>
        {
            if (result.Tokens.Count < result.IdentifierTokenCount)
                result.AddError($"{name} needs a value");
            else if (result.Tokens.FirstOrDefault(token => apply(new CliOptions(), token.Value) is null) is { } invalid)
                result.AddError(name == "-u" ? InvalidUri : $"{name}: invalid value '{invalid.Value}'");
        });
        _setters.Add(name, apply);
        _command.Options.Add(option);
    }
}
