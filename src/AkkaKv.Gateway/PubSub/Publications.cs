using System.Buffers.Binary;
using System.Text;
using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Gateway.Memory;

namespace AkkaKv.Gateway.PubSub;

/// <summary>The kinds of messages between gateways. The numeric values are part of the wire format.</summary>
internal enum PublicationKind : byte
{
    Message = 0,
    ShardMessage,

    /// <summary>A client has set notify-keyspace-events to the content.</summary>
    Events,

    /// <summary>A starting server requests the value of notify-keyspace-events. Servers on which it was changed reply.</summary>
    RequestEvents,

    /// <summary>The following messages must not overtake those of the log entry whose index is the content, an i64.</summary>
    AfterEntry,

    /// <summary>Asks every server for a <see cref="Receipt"/>; see <see cref="Receipts"/>.</summary>
    RequestReceipt,

    /// <summary>The server whose ordinal is the channel has received everything up to the request, whose content it returns.</summary>
    Receipt,

    /// <summary>A client has asked the sender's sentinel for the primary.</summary>
    SentinelQueried,

    /// <summary>The content is the IDs of the <see cref="Sentinel.SentinelMultiplexers"/> that are connected to the primary.</summary>
    SentinelMultiplexers,
}

/// <summary>
/// Batches published messages for the other servers or shards. Messages accumulate while the previous batch is in flight. Earlier releases
/// skip the kinds that they do not know.
/// <code>publication: kind u8 | length of channel i32 | channel | length of content i32 | content</code>
/// </summary>
/// <param name="send">Passes each <see cref="Broadcast"/> to another thread.</param>
internal sealed class Publications(Action<Broadcast> send, ClientMemory memory)
{
    /// <summary>The bytes that may accumulate; from then on, publishing fails until some are sent.</summary>
    private const int BytesMax = 32 * 1024 * 1024;

    private readonly Lock _lock = new();
    private readonly PublicationBuffer _unsent = new();
    private readonly TableCharge _charge = new(memory, BytesMax);
    private long _position;
    private bool _isInFlight;

    /// <param name="recipient">The actor that receives each <see cref="Broadcast"/>.</param>
    public Publications(IActorRef recipient, ClientMemory memory)
        : this(batch => recipient.Tell(batch, ActorRefs.NoSender), memory)
    {
    }

    /// <summary>The bytes of all publications so far.</summary>
    public long Position => Volatile.Read(ref _position);

    /// <summary>True if too much is waiting for <see cref="TryAdd"/> to accept a message.</summary>
    public bool IsFull => _charge.Bytes > 0 && !_charge.HasRoomFor(1);

    /// <summary>Adds a publication to the next batch.</summary>
    /// <param name="positionMax">The highest <see cref="Position"/> at which the publication may begin.</param>
    /// <returns>False if too much is waiting.</returns>
    public bool TryAdd(PublicationKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content, long positionMax = long.MaxValue)
    {
        lock (_lock)
        {
            if ((IsFull || _position > positionMax) && !IsAlwaysAccepted(kind))
                return false;
            Volatile.Write(ref _position, _position + _unsent.Add(kind, channel, content));
            if (!_isInFlight)
                Flush();
            _charge.Set(_unsent.ChargedBytes);
            return true;
        }
    }

    /// <summary>Sends a value of notify-keyspace-events to all other servers.</summary>
    public void Announce(NotifiedEvents events) => TryAdd(PublicationKind.Events, default, Encoding.ASCII.GetBytes(events.Text));

    /// <summary>Decodes the next publication from another server's bytes. Returns false at the end, or if they are malformed.</summary>
    public static bool TryRead(
        ref ReadOnlySpan<byte> bytes, out PublicationKind kind, out ReadOnlySpan<byte> channel, out ReadOnlySpan<byte> content)
    {
        kind = bytes.IsEmpty ? default : (PublicationKind)bytes[0];
        channel = content = default;
        if (bytes.IsEmpty)
            return false;
        bytes = bytes[1..];
        return TryRead(ref bytes, out channel) && TryRead(ref bytes, out content);
    }

    private static bool TryRead(ref ReadOnlySpan<byte> bytes, out ReadOnlySpan<byte> block)
    {
        block = default;
        if (!BinaryPrimitives.TryReadInt32LittleEndian(bytes, out var length) || length < 0 || length > bytes.Length - sizeof(int))
            return false;
        block = bytes.Slice(sizeof(int), length);
        bytes = bytes[(sizeof(int) + length)..];
        return true;
    }

    /// <summary>These kinds are few and short, and no client could be told that one was lost.</summary>
    private static bool IsAlwaysAccepted(PublicationKind kind) =>
        kind is PublicationKind.AfterEntry or PublicationKind.RequestReceipt or PublicationKind.Receipt or PublicationKind.SentinelQueried;

    private void Flush()
    {
        _isInFlight = true;
        send(new Broadcast(_unsent.Take(), OnTaken));
    }

    private void OnTaken()
    {
        lock (_lock)
        {
            _isInFlight = false;
            if (_unsent.Bytes > 0)
                Flush();
            _charge.Set(_unsent.ChargedBytes);
        }
    }
}
