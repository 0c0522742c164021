using System.CommandLine;
using AkkaKv.Hosting;

namespace AkkaKv.Server.Commands.Members;

/// <summary>The options that give a server's address. They are named after the keys of an entry in <c>akkakv.servers</c>.</summary>
internal sealed class AddressOptions
{
    private const int RequiredCount = 3;

    /// <summary>The first <see cref="RequiredCount"/> options are required.</summary>
    private readonly Option<string?>[] _options =
    [
        Declare("--host", "The address that the others connect to. The server binds it, unless it has a bind-host."),
        Declare("--cluster-port", "The port for cluster membership."),
        Declare("--client-port", "The port for Redis clients."),
        Declare("--stream-port", "The port for replication. Default: the cluster port plus 100."),
        Declare("--http-port", "The port for the status page, health checks and metrics. Default: from the server's file."),
        Declare("--http-host", "The address that the HTTP port binds. Default: that of the other ports."),
        Declare("--sentinel-port", "The port for the Sentinel protocol. Default: from the server's file."),
        Declare("--announce-host", "The host that Sentinel clients are sent to. Default: --host."),
        Declare("--announce-client-port", "The client port that Sentinel clients are sent to."),
        Declare("--announce-sentinel-port", "The Sentinel port that Sentinel clients are sent to."),
    ];

    public Command AddTo(Command command)
    {
        foreach (var option in _options)
            command.Options.Add(option);
        return command;
    }

    public bool IsGiven(ParseResult parsed) => _options.Any(option => parsed.GetValue(option) is not null);

    /// <summary>Returns the keys and values of the options that are given.</summary>
    public Dictionary<string, string> ReadGiven(ParseResult parsed) => _options.Where(option => parsed.GetValue(option) is not null)
        .ToDictionary(static option => option.Name.TrimStart('-'), option => parsed.GetValue(option)!);

    /// <exception cref="ConfigurationProblemException">A required option is missing, or a value is invalid.</exception>
    public ServerEndpoint Read(ParseResult parsed, int id) => Parse(id, ReadText(parsed));

    /// <summary>Returns the options as a <see cref="RosterAddress"/>, without checking their values.</summary>
    /// <exception cref="ConfigurationProblemException">A required option is missing.</exception>
    public string ReadText(ParseResult parsed)
    {
        if (_options.Take(RequiredCount).FirstOrDefault(option => parsed.GetValue(option) is null) is { } missing)
            throw new ConfigurationProblemException($"Option '{missing.Name}' is required.");
        return string.Join(' ', ReadGiven(parsed).Select(static pair => $"{pair.Key}={pair.Value}"));
    }

    /// <exception cref="ConfigurationProblemException">A value is invalid.</exception>
    public static ServerEndpoint Parse(int id, string address) =>
        RosterAddress.Parse(id, address, out var problem) ?? throw new ConfigurationProblemException($"Invalid address: {problem}");

    private static Option<string?> Declare(string name, string description) =>
        new(name) { Description = description, HelpName = name.EndsWith("host", StringComparison.Ordinal) ? "HOST" : "PORT" };
}
