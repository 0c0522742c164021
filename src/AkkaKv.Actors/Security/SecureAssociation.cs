using System.Buffers.Binary;
using System.Net.Security;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace AkkaKv.Actors;

/// <summary>
/// One connection of a <see cref="SecureTransport"/>. Each frame is a four-byte little-endian length followed by an Akka.Remote payload.
/// </summary>
/// <param name="stream">The stream, with its handshake completed.</param>
/// <param name="frameBytesMax">The maximum frame size.</param>
/// <param name="local">This server's address.</param>
/// <param name="remote">The peer's address.</param>
/// <param name="ended">Called when the connection has closed.</param>
internal sealed class SecureAssociation(SslStream stream, int frameBytesMax, Address local, Address remote, Action<SecureAssociation> ended)
    : AssociationHandle(local, remote)
{
    private const int HeaderBytes = 4;

    /// <summary>The maximum number of queued messages. Beyond it, Akka.Remote buffers and retries.</summary>
    private const int QueuedMessagesMax = 1000;

    private static readonly TimeSpan CloseTimeout = TimeSpan.FromMilliseconds(500);

    private readonly Channel<ByteString> _queue = Channel.CreateBounded<ByteString>(QueuedMessagesMax);
    private Task _writing = Task.CompletedTask;

    public void Begin()
    {
        _writing = WriteAsync();
        _ = ReadAsync();
    }

    /// <inheritdoc/>
    public override bool Write(ByteString payload) => _queue.Writer.TryWrite(payload);

    /// <inheritdoc/>
    [Obsolete("Overrides an obsolete member that Akka.Remote still calls.")]
    public override void Disassociate() => _ = EndAsync();

    /// <summary>Sends the queued messages, within a time limit, and closes the connection.</summary>
    public async Task EndAsync()
    {
        _queue.Writer.TryComplete();
        await _writing.WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await stream.DisposeAsync().ConfigureAwait(false);
        ended(this);
    }

    public override bool Equals(object? other) => ReferenceEquals(this, other);

    public override int GetHashCode() => System.Runtime.CompilerServices.RuntimeHelpers.GetHashCode(this);

    private async Task WriteAsync()
    {
        try
        {
            await foreach (var payload in _queue.Reader.ReadAllAsync().ConfigureAwait(false))
            {
                var frame = new byte[HeaderBytes + payload.Length];
                BinaryPrimitives.WriteInt32LittleEndian(frame, payload.Length);
                payload.Span.CopyTo(frame.AsSpan(HeaderBytes));
                await stream.WriteAsync(frame).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (IsConnectionFailure(failure))
        {
            _queue.Writer.TryComplete(); // The read loop also sees the failure and reports it.
        }
    }

    private async Task ReadAsync()
    {
        var eventListener = await ReadHandlerSource.Task.ConfigureAwait(false);
        var header = new byte[HeaderBytes];
        try
        {
            while (true)
            {
                await stream.ReadExactlyAsync(header).ConfigureAwait(false);
                var length = BinaryPrimitives.ReadInt32LittleEndian(header);
                if (length < 0 || length > frameBytesMax)
                    break;
                var payload = new byte[length];
                await stream.ReadExactlyAsync(payload).ConfigureAwait(false);
                eventListener.Notify(new InboundPayload(UnsafeByteOperations.UnsafeWrap(payload)));
            }
        }
        catch (Exception failure) when (IsConnectionFailure(failure))
        {
            // Reported below as a disassociation.
        }

        eventListener.Notify(new Disassociated(DisassociateInfo.Unknown));
        await EndAsync().ConfigureAwait(false);
    }

    private static bool IsConnectionFailure(Exception failure) =>
        failure is IOException or ObjectDisposedException or InvalidOperationException;
}
