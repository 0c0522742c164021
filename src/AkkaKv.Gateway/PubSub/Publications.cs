using System.Buffers;
using System.Buffers.Binary;
using Akka.Actor;
using AkkaKv.Core;

namespace AkkaKv.Gateway.PubSub;

/// <summary>What gateways say to each other; numbers on the wire.</summary>
internal enum PublicationKind : byte
{
    Message = 0,
    ShardMessage,

    /// <summary>Somebody has set notify-keyspace-events to this content.</summary>
    Events,

    /// <summary>What is that set to? Asked by a server that starts; those where it was set answer.</summary>
    AskEvents,
}

/// <summary>
/// Messages on their way: what clients of this server publish, to the other servers; what scripts publish, to clients of this one. While
/// the actors are busy with what came before, it gathers here.
/// <code>publication: kind u8 | length of channel i32 | channel | length of content i32 | content</code>
/// </summary>
/// <param name="carrier">Gets each <see cref="Broadcast"/>.</param>
internal sealed class Publications(IActorRef carrier)
{
    /// <summary>So much may wait; then publishers are refused until some of it is on its way. One alone always fits.</summary>
    private const int BytesMax = 16 * 1024 * 1024;
    private const int CopiedBytesMax = 16 * 1024;

    private readonly Lock _lock = new();
    private ArrayBufferWriter<byte> _gathered = new();
    private bool _isUnderWay;

    /// <returns>False when too much waits already.</returns>
    public bool TryAdd(PublicationKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content)
    {
        var bytes = 1 + sizeof(int) + channel.Length + sizeof(int) + content.Length;
        lock (_lock)
        {
            if (_gathered.WrittenCount > 0 && _gathered.WrittenCount + bytes > BytesMax)
                return false;
            _gathered.GetSpan(bytes)[0] = (byte)kind; // Room for all of it: what is long is copied once.
            _gathered.Advance(1);
            Write(channel);
            Write(content);
            if (!_isUnderWay)
                SendOff();
            return true;
        }
    }

    /// <summary>Reads the next publication. The bytes come from another machine: false at the end, and when they are none.</summary>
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

    private void Write(ReadOnlySpan<byte> block)
    {
        BinaryPrimitives.WriteInt32LittleEndian(_gathered.GetSpan(sizeof(int)), block.Length);
        _gathered.Advance(sizeof(int));
        _gathered.Write(block);
    }

    private void SendOff()
    {
        _isUnderWay = true;
        var isLong = _gathered.WrittenCount > CopiedBytesMax;
        var bytes = isLong ? _gathered.WrittenMemory : _gathered.WrittenSpan.ToArray();
        if (isLong)
            _gathered = new ArrayBufferWriter<byte>();
        else
            _gathered.ResetWrittenCount();
        carrier.Tell(new Broadcast(bytes, OnTaken), ActorRefs.NoSender);
    }

    private void OnTaken()
    {
        lock (_lock)
        {
            _isUnderWay = false;
            if (_gathered.WrittenCount > 0)
                SendOff();
        }
    }
}
