using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.InProcess;
using AkkaKv.Resp;

namespace AkkaKv.Hosting;

/// <summary>
/// Executes any command through the gateway, exactly as for a TCP client. Each call has an in-process connection to itself, so a blocking
/// command delays no other call.
/// </summary>
internal sealed class GatewayClient(StartupGate startup, TimeSpan connectTimeout) : StoreClient(startup)
{
    /// <summary>The most idle connections that are retained. Beyond it, each call pays for a round trip to the gateway actor.</summary>
    private const int IdleConnectionsMax = 64;

    private readonly ConcurrentQueue<InProcessTransport> _idle = new();

    public override async Task<RespValue> SendAsync(
        StoreActors actors, string command, ReadOnlyMemory<byte>[] arguments, CancellationToken cancellation)
    {
        StatefulCommands.Refuse(command, arguments);
        var spec = CommandTable.Find(new OwnedRequest(command, [.. arguments.Take(1)]).Arguments) ?? CommandTable.Unknown;
        var request = Encode(command, arguments);
        var stopping = Blocks(spec, command, arguments) ? Stopping : default;
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            var connection = _idle.TryDequeue(out var idle) ? idle : await ConnectAsync(actors, cancellation).ConfigureAwait(false);
            if (await ExchangeAsync(connection, request, stopping, cancellation).ConfigureAwait(false) is { } reply)
                return reply;

            // An idle connection may have been closed long ago, by the idle timeout or by CLIENT KILL.
            if (idle is null || connection.IsRequestReceived)
                throw Disconnected(mayHaveEffect: connection.IsRequestReceived && !spec.Is(CommandFlags.ReadOnly));
        }
    }

    private static bool Blocks(CommandSpec spec, string command, ReadOnlyMemory<byte>[] arguments) =>
        spec is Operation operation and IBlockingCommand blocking && new OwnedRequest(command, arguments).Arguments is var request
        && operation.Accepts(request.Count) && operation.CheckAt(Features.Current, request) is null
        && blocking.TimeoutIn(request) is not null;

    /// <summary>Returns a request in RESP.</summary>
    public static ReadOnlyMemory<byte> Encode(string command, ReadOnlyMemory<byte>[] arguments)
    {
        var bytes = arguments.Sum(static argument => (long)argument.Length + RespLimits.HeaderBytesMax + 2);
        if (bytes > Limits.UploadBytesMax)
            throw new KeyValueStoreException($"ERR a request cannot have more than {Limits.UploadBytesMax} bytes");
        var request = new ArrayBufferWriter<byte>((int)bytes + command.Length + (3 * RespLimits.HeaderBytesMax));
        RequestWriter.Write(request, [Encoding.UTF8.GetBytes(command), .. arguments]);
        return request.WrittenMemory;
    }

    private static KeyValueStoreException Disconnected(bool mayHaveEffect) => KeyValueStoreException.FromError(mayHaveEffect
        ? "UNCERTAIN the server closed the in-process connection; the command may or may not take effect"
        : "TRYAGAIN the server closed the in-process connection; the command had no effect");

    private async Task<InProcessTransport> ConnectAsync(StoreActors actors, CancellationToken cancellation)
    {
        var connection = new InProcessTransport();
        try
        {
            var reply = actors.Gateway.Ask<GatewayMessage>(new GatewayMessage.Connect(connection), connectTimeout, cancellation);
            if (await Task.WhenAny(reply, actors.Terminated).ConfigureAwait(false) != reply)
                throw new OperationCanceledException();
            return await reply.ConfigureAwait(false) is GatewayMessage.NotBound notBound
                ? throw new KeyValueStoreException($"ERR the gateway {notBound.Reason}")
                : connection;
        }
        catch (Exception failure) when (failure is AskTimeoutException or OperationCanceledException)
        {
            connection.Close();
            cancellation.ThrowIfCancellationRequested();
            throw Disconnected(mayHaveEffect: false);
        }
    }

    /// <summary>Sends a request and reads its reply. Returns null if the server closes the connection first.</summary>
    /// <param name="stopping">Ends the server's input. A reply that is on its way, such as a popped element, still arrives.</param>
    private async Task<RespValue?> ExchangeAsync(
        InProcessTransport connection, ReadOnlyMemory<byte> request, CancellationToken stopping, CancellationToken cancellation)
    {
        var (reader, input) = (new ReplyReader(), new ArrayBufferWriter<byte>());
        RespValue? reply = null;
        connection.Submit(request);
        try
        {
            using var closing = stopping.UnsafeRegister(static transport => ((InProcessTransport)transport!).Close(), connection);
            while (reply is null && await connection.Replies.WaitToReadAsync(cancellation).ConfigureAwait(false))
            {
                while (connection.Replies.TryRead(out var chunk))
                    input.Write(chunk);
                if (reader.Read(input.WrittenSpan, out reply, out _) == OperationStatus.InvalidData)
                    throw KeyValueStoreException.FromError("UNCERTAIN the command has a reply that is nested too deeply to be read");
            }

            return reply;
        }
        finally
        {
            // Closing the connection is also what ends a blocking command that was cancelled.
            if (reply is not null && connection.IsRequestReceived && !stopping.IsCancellationRequested && _idle.Count < IdleConnectionsMax)
                _idle.Enqueue(connection);
            else
                connection.Close();
        }
    }
}
