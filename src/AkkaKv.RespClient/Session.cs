using AkkaKv.Resp;

namespace AkkaKv.RespClient;

/// <summary>The state that commands leave in a connection. The login, the protocol and the database carry over to the next one.</summary>
internal sealed class Session
{
    /// <summary>The credentials of the last successful AUTH or HELLO command. They override those of the addresses.</summary>
    private Credentials? _login;
    private string _protocol = "3";

    public string Database { get; set; } = "0";

    /// <summary>Whether the server has watched keys or queued commands for the connection. That state cannot fail over.</summary>
    public bool IsInTransaction { get; set; }

    /// <summary>Authenticates, and selects the protocol and the database. A server without HELLO stays with RESP2.</summary>
    /// <exception cref="InvalidDataException">The server refuses the connection, the login or the database.</exception>
    public void Begin(RespConnection connection, Credentials? credentials)
    {
        credentials = _login ?? credentials;
        string[] hello = credentials is null ? ["HELLO", _protocol] : ["HELLO", _protocol, "AUTH", credentials.User, credentials.Password];
        if (connection.Execute(Arg.Command(hello)) is { IsError: true } refusal)
        {
            if (refusal.HasErrorPrefix("WRONGPASS") || refusal.Text.Contains("max number of clients", StringComparison.Ordinal))
                throw new InvalidDataException(refusal.Text);
            if (credentials is not null)
                Authenticate(connection, credentials);
        }

        if (Database != "0" && connection.Execute(Arg.Command("SELECT", Database)) is { IsError: true } rejection)
            throw new InvalidDataException(rejection.Text);
    }

    /// <summary>Records what a command has changed on the server.</summary>
    public void Track(IReadOnlyList<ReadOnlyMemory<byte>> command, RespValue reply)
    {
        if (reply.IsError || command.Count == 0 || reply is { Kind: RespKind.SimpleString, Text: "QUEUED" })
            return;
        switch (Arg.Upper(command[0]))
        {
            case "SELECT":
                Database = Arg.Text(command[1]);
                break;
            case "AUTH" when command.Count > 1:
                _login = Credentials.From(command.Count > 2 ? Arg.Text(command[1]) : null, Arg.Text(command[^1]));
                break;
            case "HELLO":
                _login = CredentialsOfHello(command) ?? _login;
                _protocol = command.Count > 1 ? Arg.Text(command[1]) : _protocol;
                break;
            case "MULTI" or "WATCH":
                IsInTransaction = true;
                break;
            case "EXEC" or "DISCARD" or "UNWATCH":
                IsInTransaction = false;
                break;
            case "RESET":
                IsInTransaction = false;
                Database = "0";
                _login = null;
                break;
        }
    }

    private static void Authenticate(RespConnection connection, Credentials credentials)
    {
        // Redis 5 rejects a password that it does not need, whereas HELLO accepts one.
        var reply = connection.Execute(Arg.Command(credentials.ToAuthCommand()));
        if (!reply.IsError || reply.Text.Contains("no password is set", StringComparison.Ordinal))
            return;

        // The error for an unknown command repeats the arguments, which include the password.
        throw new InvalidDataException(reply.IsUnknownCommand() ? "the server supports neither HELLO nor AUTH" : reply.Text);
    }

    /// <summary>Parses <c>HELLO version [AUTH user password] [SETNAME name]</c>, whose options come in any order.</summary>
    private static Credentials? CredentialsOfHello(IReadOnlyList<ReadOnlyMemory<byte>> command)
    {
        for (var i = 2; i + 2 < command.Count; i += 2)
        {
            if (command[i].Is("AUTH"))
                return new Credentials(Arg.Text(command[i + 1]), Arg.Text(command[i + 2]));
        }

        return null;
    }
}
