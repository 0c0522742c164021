using System.Collections.Immutable;
using System.CommandLine;
using System.CommandLine.Parsing;
using AkkaKv.RespClient;
using static AkkaKv.Server.Commands.CommonOptions;

namespace AkkaKv.Server.Commands;

/// <summary>The options with which a subcommand reaches running servers: addresses, login and TLS, named as in the console.</summary>
internal sealed class ServersOption
{
    private const int ConnectSecondsMax = 3600;

    private readonly Option<ImmutableArray<ServerAddress>> _servers;

    private readonly Option<Uri?> _uri = new("-u")
    {
        Description = "One server, as redis://[user:password@]host[:port], or rediss:// for TLS.",
        HelpName = "URI",
        Arity = ArgumentArity.ExactlyOne,
        CustomParser = ParseUri,
    };

    private readonly Option<string?> _user = Text("--user", "NAME", "The ACL user to log in as.");

    private readonly Option<string?> _password = Text(
        "-a", "PASSWORD", $"The password. Prefer the variable {Credentials.PasswordVariable}, which the process list does not show.");

    private readonly Option<bool> _tls = new("--tls") { Description = "Use TLS, for servers with akkakv.tls.clients = on." };

    private readonly Option<string?> _caFile = Text("--cacert", "FILE", "The CA that signed the servers' certificates (PEM).");

    private readonly Option<string?> _certificate = Text("--cert", "FILE", "A client certificate, for servers that require one (PEM).");

    private readonly Option<string?> _key = Text("--key", "FILE", "The private key of the client certificate (PEM).");

    private readonly Option<int> _connectTimeout = new("--connect-timeout")
    {
        Description = "How long to wait for a busy server to accept a connection. Other servers are tried meanwhile.",
        HelpName = "SECONDS",
        DefaultValueFactory = static _ => ServerAddress.UsualConnectSeconds,
        CustomParser = ParseSeconds,
    };

    public ServersOption()
        : this(new("--servers", "-s") { Description = "The client addresses of the servers." })
    {
        _servers.DefaultValueFactory = _ => ServerAddress.Local;
        HasConnectTimeout = true;
    }

    /// <param name="servers">The option that lists the addresses, with its name and description. It has no default.</param>
    public ServersOption(Option<ImmutableArray<ServerAddress>> servers) => _servers = AsAddressList(servers);

    /// <summary>False for <c>serve --join</c> and <c>init</c>, which keep trying anyway.</summary>
    public bool HasConnectTimeout { get; init; }

    /// <summary>Makes an option accept a list of client addresses, and returns it.</summary>
    public static Option<ImmutableArray<ServerAddress>> AsAddressList(Option<ImmutableArray<ServerAddress>> servers)
    {
        servers.HelpName = "HOST:PORT,...";
        servers.Arity = ArgumentArity.ExactlyOne;
        servers.CustomParser = argument =>
        {
            if (!ServerAddress.TryParseList(argument.Tokens[0].Value, out var list))
                argument.AddError($"{servers.Name}: invalid list '{argument.Tokens[0].Value}' (example: 127.0.0.1:7001,127.0.0.1:7002)");
            return list;
        };
        return servers;
    }

    /// <summary>Adds the options to a subcommand.</summary>
    public Command AddTo(Command command)
    {
        command.Options.Add(_servers);
        command.Options.Add(_uri);
        return AddLoginTo(command);
    }

    /// <summary>Adds the options that <see cref="ReadLogin"/> needs.</summary>
    public Command AddLoginTo(Command command)
    {
        foreach (var option in new Option[] { _user, _password, _tls, _caFile, _certificate, _key })
            command.Options.Add(option);
        if (HasConnectTimeout)
            command.Options.Add(_connectTimeout);
        return command;
    }

    /// <summary>Returns the servers with their TLS settings and credentials. Explicit options override the parts of a URI.</summary>
    public ImmutableArray<ServerAddress> Read(ParseResult parsed) => Read(parsed, parsed.GetValue(_servers));

    /// <summary>Returns the TLS settings and credentials, for addresses that do not come from the command line.</summary>
    public ServerAddress ReadLogin(ParseResult parsed) => Read(parsed, ServerAddress.Local)[0];

    /// <summary>Returns other addresses with the TLS settings and credentials.</summary>
    public ImmutableArray<ServerAddress> Read(ParseResult parsed, ImmutableArray<ServerAddress> servers)
    {
        var (user, password) = (parsed.GetValue(_user), parsed.GetValue(_password));
        var uri = parsed.GetValue(_uri);
        if (uri is not null)
        {
            var fromUri = ServerAddress.ParseUri(uri);
            user ??= fromUri.User;
            password ??= fromUri.Password;
            if (parsed.GetResult(_servers) is null or { Implicit: true })
                servers = [fromUri.Server];
        }

        var credentials = Credentials.From(user, password ?? Environment.GetEnvironmentVariable(Credentials.PasswordVariable));
        var tls = new Tls
        {
            CaFile = parsed.GetValue(_caFile),
            CertificateFile = parsed.GetValue(_certificate),
            KeyFile = parsed.GetValue(_key),
        };
        var usesTls = parsed.GetValue(_tls) || uri?.Scheme == "rediss" || tls != new Tls();
        TimeSpan? timeout = HasConnectTimeout ? TimeSpan.FromSeconds(parsed.GetValue(_connectTimeout)) : null;
        ServerAddress Complete(ServerAddress server) =>
            server with { Tls = usesTls ? tls : null, Credentials = credentials, ConnectTimeout = timeout };
        return servers.IsDefault ? [] : [.. servers.Select(Complete)];
    }

    private static int ParseSeconds(ArgumentResult argument)
    {
        if (!int.TryParse(argument.Tokens[0].Value, out var seconds) || seconds is < 1 or > ConnectSecondsMax)
            argument.AddError($"--connect-timeout must be between 1 and {ConnectSecondsMax} seconds, not '{argument.Tokens[0].Value}'");
        return seconds;
    }

    /// <summary>The errors do not repeat the URI, because it may contain a password.</summary>
    private static Uri? ParseUri(ArgumentResult argument)
    {
        if (!Uri.TryCreate(argument.Tokens[0].Value, UriKind.Absolute, out var uri) || uri.Scheme is not ("redis" or "rediss"))
            argument.AddError("-u: invalid URI (expected redis://[user:password@]host[:port], or rediss:// for TLS)");
        else if (uri.AbsolutePath is not ("" or "/" or "/0"))
            argument.AddError("-u: a subcommand cannot be limited to one database; remove the database from the URI");
        return uri;
    }
}
