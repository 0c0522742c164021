using System.Net.Sockets;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// A RESP2 connection to the source. Unlike <see cref="FailoverConnection"/> it never reconnects, because a SCAN cursor and a replication
/// stream mean nothing to a restarted server. One thread may read while others send. Failures throw <see cref="IOException"/>.
/// </summary>
internal sealed class SourceConnection : IDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    private readonly RespConnection _connection;
    private readonly Lock _sending = new();

    public SourceConnection(SourceAddress address)
    {
        Address = address;
        _connection = Connect();
        try
        {
            _connection.SetTimeout(address.Timeout);
            Input = new InputBuffer(_connection.Stream);
            Authenticate();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public SourceAddress Address { get; }

    /// <summary>Replies are read from here too: a snapshot follows them unframed, and a DUMP may exceed the usual limit.</summary>
    public InputBuffer Input { get; }

    /// <summary>Returns true for an exception that means that the link has failed or carried invalid data.</summary>
    public static bool IsLinkFailure(Exception failure) =>
        failure is EndOfStreamException or InvalidDataException or ObjectDisposedException
            or IOException { InnerException: SocketException };

    public RespValue Call(params string[] command) => Call(Arg.Command(command));

    public RespValue Call(ReadOnlyMemory<byte>[] command) => Pipeline([command])[0];

    /// <summary>Calls a command that must succeed.</summary>
    public RespValue Require(params string[] command) => Require(command[0], Call(command));

    public RespValue Require(string command, RespValue reply) =>
        reply.IsError ? throw new IOException($"The source {Address} refused {command}: {reply.Text}") : reply;

    public List<RespValue> Pipeline(IReadOnlyList<ReadOnlyMemory<byte>[]> commands)
    {
        try
        {
            Send(commands);
            return [.. commands.Select(_ => Input.ReadReply())];
        }
        catch (Exception e) when (e is IOException || IsLinkFailure(e))
        {
            throw Describe(e);
        }
    }

    /// <summary>Returns the fields of an INFO section, or null if the source refuses INFO.</summary>
    public Dictionary<string, string>? Info(string section) =>
        Call("INFO", section) is { IsError: false } reply ? ReplyExtensions.ParseInfo(reply.Text) : null;

    public void Send(params IReadOnlyList<ReadOnlyMemory<byte>[]> commands)
    {
        lock (_sending)
            _connection.Send(commands);
    }

    public void SendBytes(ReadOnlySpan<byte> bytes)
    {
        lock (_sending)
            _connection.Stream.Write(bytes);
    }

    /// <summary>Turns a failure of the link into an error that names the source.</summary>
    public IOException Describe(Exception failure) => new(
        failure switch
        {
            EndOfStreamException => $"The source {Address} closed the connection.",
            InvalidDataException => $"The source {Address} sent invalid data: {failure.Message}.",
            { InnerException: SocketException { SocketErrorCode: SocketError.TimedOut } } =>
                $"The source {Address} sent nothing for {Address.Timeout.TotalSeconds:0} s (--source-timeout).",
            _ => $"The connection to the source {Address} failed: {failure.GetBaseException().Message}",
        },
        failure);

    public void Dispose() => _connection.Dispose();

    private RespConnection Connect()
    {
        try
        {
            return RespConnection.Open(Address.Server, ConnectTimeout);
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException)
        {
            var reason = e is OperationCanceledException ? "timed out" : e.Message;
            throw new IOException(
                $"Cannot connect to the source {Address}: {reason.Replace("--cacert", "--source-cacert", StringComparison.Ordinal)}", e);
        }
    }

    /// <summary>Uses AUTH, which every version has. Redis 5 knows only the form without a user name.</summary>
    private void Authenticate()
    {
        var user = Address.User ?? Credentials.DefaultUser;
        var password = Address.Password ?? "";
        if (user == Credentials.DefaultUser && password.Length == 0)
            return;
        var reply = Call(new Credentials(user, password).ToAuthCommand());

        if (!reply.IsError || (user == Credentials.DefaultUser && NeedsNoPassword()))
            return;

        // The error for an unknown command repeats the arguments, perhaps shortened.
        var error = reply.IsUnknownCommand() ? "ERR unknown command" : reply.Text;
        if (password.Length > 0)
            error = error.Replace(password, "***", StringComparison.Ordinal);
        throw new IOException($"The source {Address} refused the login of user '{user}': {error}");

        // Redis checks the login first, so LOADING shows that too.
        bool NeedsNoPassword() => Call("PING") is var pong && (!pong.IsError || pong.HasErrorPrefix("LOADING"));
    }
}
