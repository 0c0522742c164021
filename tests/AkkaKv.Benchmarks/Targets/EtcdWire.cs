using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Targets;

/// <summary>
/// A minimal client for the etcd v3 API: gRPC over HTTP/2, with one request in flight. It encodes frames directly, so that load generation
/// costs as little for etcd as for the other stores. A unary call needs only a small part of HTTP/2 (RFC 9113) and HPACK (RFC 7541): the
/// request is a HEADERS and a DATA frame, and the response is DATA frames followed by HEADERS that end the stream. A failed call has no
/// message, so response headers are never decoded.
/// </summary>
internal sealed class EtcdWire : WireProtocol
{
    private const int FrameHeaderBytes = 9;
    private const int MessageHeaderBytes = 5;
    private const int PingBytes = 8;

    // Larger requests would need several frames and flow control.
    private const int ValueBytesMax = 15_000;
    private const int WindowBytes = 1 << 30;

    private const byte EndStream = 1;
    private const byte Ack = 1;
    private const byte EndHeaders = 4;

    // Protobuf tags of request fields (length-delimited wire type), and numbers of response fields.
    private const byte RequestKey = (1 << 3) | 2;
    private const byte RequestValue = (2 << 3) | 2;
    private const int ResponseItem = 2;
    private const int ItemValue = 5;

    private static readonly byte[] ConnectionPreface = CreatePreface();
    private static readonly byte[] PutPath = Literal(4, "/etcdserverpb.KV/Put");
    private static readonly byte[] RangePath = Literal(4, "/etcdserverpb.KV/Range");

    // The first request adds the common headers to the HPACK dynamic table. Later requests refer to them by index.
    private static readonly byte[] FirstHeaders =
    [
        .. Indexed(1, "127.0.0.1"), .. Indexed(31, "application/grpc"), .. Indexed(0, "te", "trailers"), .. Indexed(58, "akkakv-benchmark"),
    ];

    private static readonly byte[] LaterHeaders = [0x80 | 65, 0x80 | 64, 0x80 | 63, 0x80 | 62];

    private readonly ArrayBufferWriter<byte> _message = new();
    private readonly List<byte> _controlFrames = [];
    private int _stream = -1;
    private int _windowUsed;
    private bool _isPut;

    /// <exception cref="ArgumentException">The values are larger than one frame.</exception>
    public EtcdWire(Dataset data)
        : base(data)
    {
        if (data.ValueBytes > ValueBytesMax)
            throw new ArgumentException($"The etcd client supports values of at most {ValueBytesMax} bytes.");
    }

    private enum Frame : byte
    {
        Data = 0,
        Headers = 1,
        Reset = 3,
        Settings = 4,
        Ping = 6,
        GoAway = 7,
        WindowUpdate = 8,
    }

    public override int RequestBytesMax => 256 + Data.ValueBytes;

    public override ReadOnlySpan<byte> Preface => ConnectionPreface;

    public override int WritePut(Span<byte> output, int key, int version)
    {
        _isPut = true;
        var offset = WriteHeaders(output, PutPath);
        var message = output[(offset + FrameHeaderBytes + MessageHeaderBytes)..];
        var length = WriteKey(message, key);
        message[length++] = RequestValue;
        length += WriteVarint(message[length..], Data.ValueBytes);
        Data.WriteValue(message.Slice(length, Data.ValueBytes), key, version);
        return offset + WriteMessageHeader(output[offset..], length + Data.ValueBytes);
    }

    public override int WriteGet(Span<byte> output, int key)
    {
        _isPut = false;
        var offset = WriteHeaders(output, RangePath);
        return offset + WriteMessageHeader(output[offset..], WriteKey(output[(offset + FrameHeaderBytes + MessageHeaderBytes)..], key));
    }

    public override OperationStatus Read(ReadOnlySpan<byte> input, out int consumed, out ReplyKind kind, out ReadOnlySpan<byte> text)
    {
        (consumed, kind) = (0, ReplyKind.Intermediate);
        text = default;
        if (input.Length < FrameHeaderBytes)
            return OperationStatus.NeedMoreData;
        var length = (int)(BinaryPrimitives.ReadUInt32BigEndian(input) >> 8);
        if (input.Length < FrameHeaderBytes + length)
            return OperationStatus.NeedMoreData;

        consumed = FrameHeaderBytes + length;
        var (frame, flags) = ((Frame)input[3], input[4]);
        var payload = input[FrameHeaderBytes..consumed];
        switch (frame)
        {
            case Frame.Data:
                _message.Write(payload);
                _windowUsed += length;
                break;
            case Frame.Reset:
                _message.ResetWrittenCount();
                kind = ReplyKind.Error;
                text = "etcd reset the stream"u8;
                return OperationStatus.Done;
            case Frame.Settings when (flags & Ack) == 0:
                QueueControlFrame(Frame.Settings, []);
                break;
            case Frame.Ping when (flags & Ack) == 0:
                QueueControlFrame(Frame.Ping, payload);
                break;
            case Frame.GoAway:
                return OperationStatus.InvalidData;
        }

        if (frame is Frame.Data or Frame.Headers && (flags & EndStream) != 0)
            kind = CompleteCall(out text);
        return OperationStatus.Done;
    }

    public override int WriteControlMessage(Span<byte> output)
    {
        if (_windowUsed > WindowBytes / 2)
        {
            Span<byte> increment = stackalloc byte[4];
            BinaryPrimitives.WriteInt32BigEndian(increment, _windowUsed);
            QueueControlFrame(Frame.WindowUpdate, increment);
            _windowUsed = 0;
        }

        var length = Math.Min(_controlFrames.Count, output.Length);
        CollectionsMarshal.AsSpan(_controlFrames)[..length].CopyTo(output);
        _controlFrames.RemoveRange(0, length);
        return length;
    }

    private ReplyKind CompleteCall(out ReadOnlySpan<byte> text)
    {
        var message = _message.WrittenSpan;
        _message.ResetWrittenCount();
        text = default;
        if (message.Length < MessageHeaderBytes)
        {
            text = "etcd rejected the request"u8;
            return ReplyKind.Error;
        }

        if (_isPut)
            return ReplyKind.Ok;
        return TryFindField(message[MessageHeaderBytes..], ResponseItem, out var item) && TryFindField(item, ItemValue, out text)
            ? ReplyKind.Value
            : ReplyKind.Nil;
    }

    private int WriteHeaders(Span<byte> output, byte[] path)
    {
        var headers = _stream < 0 ? FirstHeaders : LaterHeaders;
        _stream += 2;
        var block = output[FrameHeaderBytes..];
        block[0] = 0x80 | 3; // POST
        block[1] = 0x80 | 6; // http
        path.CopyTo(block[2..]);
        headers.CopyTo(block[(2 + path.Length)..]);
        var length = 2 + path.Length + headers.Length;
        WriteFrameHeader(output, length, Frame.Headers, EndHeaders, _stream);
        return FrameHeaderBytes + length;
    }

    /// <summary>Writes the frame header and the gRPC message header before a message that is already in the buffer.</summary>
    private int WriteMessageHeader(Span<byte> output, int length)
    {
        WriteFrameHeader(output, MessageHeaderBytes + length, Frame.Data, EndStream, _stream);
        output[FrameHeaderBytes] = 0; // Not compressed.
        BinaryPrimitives.WriteInt32BigEndian(output[(FrameHeaderBytes + 1)..], length);
        return FrameHeaderBytes + MessageHeaderBytes + length;
    }

    private void QueueControlFrame(Frame frame, ReadOnlySpan<byte> payload)
    {
        Span<byte> bytes = stackalloc byte[FrameHeaderBytes + PingBytes];
        var flags = frame == Frame.WindowUpdate ? (byte)0 : Ack;
        payload = payload[..Math.Min(payload.Length, PingBytes)];
        WriteFrameHeader(bytes, payload.Length, frame, flags, 0);
        payload.CopyTo(bytes[FrameHeaderBytes..]);
        _controlFrames.AddRange(bytes[..(FrameHeaderBytes + payload.Length)]);
    }

    private static void WriteFrameHeader(Span<byte> output, int length, Frame frame, byte flags, int stream)
    {
        BinaryPrimitives.WriteInt32BigEndian(output, length << 8);
        (output[3], output[4]) = ((byte)frame, flags);
        BinaryPrimitives.WriteInt32BigEndian(output[5..], stream);
    }

    private static int WriteKey(Span<byte> output, int key)
    {
        output[0] = RequestKey;
        output[1] = Dataset.KeyBytes;
        Dataset.WriteKey(output[2..], key);
        return 2 + Dataset.KeyBytes;
    }

    private static int WriteVarint(Span<byte> output, int value)
    {
        var length = 0;
        for (; value >= 0x80; value >>= 7)
            output[length++] = (byte)(value | 0x80);
        output[length++] = (byte)value;
        return length;
    }

    /// <summary>Finds a length-delimited field in a protobuf message.</summary>
    private static bool TryFindField(ReadOnlySpan<byte> message, int number, out ReadOnlySpan<byte> field)
    {
        field = default;
        while (!message.IsEmpty)
        {
            var tag = ReadVarint(ref message);
            var value = ReadVarint(ref message);
            if ((tag & 7) == 0)
                continue;
            if ((tag & 7) != 2 || value > (ulong)message.Length)
                return false;
            field = message[..(int)value];
            if (tag >> 3 == (ulong)number)
                return true;
            message = message[(int)value..];
        }

        return false;
    }

    private static ulong ReadVarint(ref ReadOnlySpan<byte> input)
    {
        var value = 0UL;
        for (var shift = 0; !input.IsEmpty && shift < 64; shift += 7)
        {
            var next = input[0];
            input = input[1..];
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
                break;
        }

        return value;
    }

    private static byte[] CreatePreface()
    {
        // Disable the dynamic table for responses and server push, and open a large flow-control window.
        ReadOnlySpan<byte> settings = [0, 1, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0];
        var preface = new byte[24 + FrameHeaderBytes + settings.Length + FrameHeaderBytes + 4];
        "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.CopyTo(preface);
        var remaining = preface.AsSpan(24);
        WriteFrameHeader(remaining, settings.Length, Frame.Settings, 0, 0);
        settings.CopyTo(remaining[FrameHeaderBytes..]);
        remaining = remaining[(FrameHeaderBytes + settings.Length)..];
        WriteFrameHeader(remaining, 4, Frame.WindowUpdate, 0, 0);
        BinaryPrimitives.WriteInt32BigEndian(remaining[FrameHeaderBytes..], WindowBytes);
        return preface;
    }

    private static byte[] Literal(byte name, string value) => [name, (byte)value.Length, .. Encoding.ASCII.GetBytes(value)];

    /// <summary>Encodes a literal header with incremental indexing. The name is a static table index, or 0 for a literal name.</summary>
    private static byte[] Indexed(byte name, params ReadOnlySpan<string> texts)
    {
        List<byte> bytes = [(byte)(0x40 | name)];
        foreach (var text in texts)
            bytes.AddRange([(byte)text.Length, .. Encoding.ASCII.GetBytes(text)]);
        return [.. bytes];
    }
}
