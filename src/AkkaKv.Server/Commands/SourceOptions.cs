using System.CommandLine;
using AkkaKv.Hosting;
using AkkaKv.RespClient;
using AkkaKv.Transfer;
using static AkkaKv.Server.Commands.CommonOptions;

namespace AkkaKv.Server.Commands;

/// <summary>The options that configure the connection to the running source of <c>import</c>, or to the target of <c>export</c>.</summary>
/// <param name="role">Begins the names of the options.</param>
internal sealed class SourceOptions(string role = SourceOptions.Source)
{
    private const string Source = "source";
    private const int TimeoutSecondsMax = 24 * 60 * 60;

    private readonly Option<string?> _caFile = Text($"--{role}-cacert", "FILE", $"The CA that signed the {role}'s certificate (PEM).");
    private readonly Option<string?> _certificate = Text($"--{role}-cert", "FILE", $"A client certificate for the {role} (PEM).");
    private readonly Option<string?> _key = Text($"--{role}-key", "FILE", "The private key of that certificate (PEM).");

    private readonly Option<int> _timeout = new("--source-timeout")
    {
        Description = "How long the source may be silent before the import fails. With --follow, more than its replica ping period.",
        HelpName = "SECONDS",
        DefaultValueFactory = _ => 60,
    };

    public static bool IsUrl(string source) => source.Contains("://", StringComparison.Ordinal);

    /// <param name="tls">The files for <c>rediss://</c>.</param>
    /// <exception cref="ConfigurationProblemException">The URL is invalid. The message does not repeat it.</exception>
    public static SourceAddress ParseUrl(string url, Tls tls, TimeSpan timeout, string role = Source)
    {
        // An unescaped '/', '?' or '#' in a password ends the authority early, and a part of the password would be taken for the host.
        if (!Uri.TryCreate(url, UriKind.Absolute, out var uri) || uri.Host.Length == 0
            || (uri.PathAndQuery + uri.Fragment).Contains('@', StringComparison.Ordinal)
            || uri.Scheme is not ("redis" or "rediss" or "valkey" or "valkeys" or "tcp"))
        {
            throw new ConfigurationProblemException(
                $"The {role} URL is invalid. Use redis[s]://[user:password@]host[:port], and percent-encode the password.");
        }

        if (role != Source && uri.AbsolutePath is not ("" or "/" or "/0"))
            throw new ConfigurationProblemException($"The {role} URL must not name a database, because all databases are copied.");
        var isSecure = uri.Scheme is "rediss" or "valkeys";
        if (!isSecure && tls != new Tls())
            throw new ConfigurationProblemException($"--{role}-cacert, --{role}-cert and --{role}-key need a rediss:// URL.");
        var (server, user, password) = ServerAddress.ParseUri(uri);
        return new SourceAddress(server with { Tls = isSecure ? tls : null }, user, password, timeout);
    }

    public void AddTo(Command command)
    {
        _timeout.Validators.Add(static result =>
        {
            if (result.Tokens is [var token] && int.TryParse(token.Value, out var seconds) && seconds is < 1 or > TimeoutSecondsMax)
                result.AddError($"--source-timeout must be between 1 and {TimeoutSecondsMax} seconds.");
        });
        foreach (var option in new Option[] { _caFile, _certificate, _key })
            command.Options.Add(option);
        if (role == Source)
            command.Options.Add(_timeout);
    }

    public SourceAddress Read(ParseResult parsed, string url)
    {
        var tls = new Tls
        {
            CaFile = parsed.GetValue(_caFile),
            CertificateFile = parsed.GetValue(_certificate),
            KeyFile = parsed.GetValue(_key),
        };
        return ParseUrl(url, tls, TimeSpan.FromSeconds(role == Source ? parsed.GetValue(_timeout) : 0), role);
    }
}
