using System.CommandLine;
using AkkaKv.RespClient;

namespace AkkaKv.Server.Commands.Import;

/// <summary>The options of <c>import</c> that configure the connection to a running source.</summary>
internal sealed class SourceOptions
{
    private const int TimeoutSecondsMax = 24 * 60 * 60;

    private readonly Option<string?> _caFile = File("--source-cacert", "The CA that signed the source's certificate (PEM).");
    private readonly Option<string?> _certificate = File("--source-cert", "A client certificate for the source (PEM).");
    private readonly Option<string?> _key = File("--source-key", "The private key of that certificate (PEM).");

    private readonly Option<int> _timeout = new("--source-timeout")
    {
        Description = "How long the source may be silent before the import fails. With --follow, more than its replica ping period.",
        HelpName = "SECONDS",
        DefaultValueFactory = _ => 60,
    };

    public void AddTo(Command command)
    {
        _timeout.Validators.Add(static result =>
        {
            if (result.Tokens is [var token] && int.TryParse(token.Value, out var seconds) && seconds is < 1 or > TimeoutSecondsMax)
                result.AddError($"--source-timeout must be between 1 and {TimeoutSecondsMax} seconds.");
        });
        foreach (var option in new Option[] { _caFile, _certificate, _key, _timeout })
            command.Options.Add(option);
    }

    public SourceAddress Read(ParseResult parsed, string url)
    {
        var tls = new Tls
        {
            CaFile = parsed.GetValue(_caFile),
            CertificateFile = parsed.GetValue(_certificate),
            KeyFile = parsed.GetValue(_key),
        };
        return SourceAddress.Parse(url, tls, TimeSpan.FromSeconds(parsed.GetValue(_timeout)));
    }

    private static Option<string?> File(string name, string description) => new(name) { Description = description, HelpName = "FILE" };
}
