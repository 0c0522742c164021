using System.Buffers;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Verification.Load;

/// <summary>How an application stores a session.</summary>
internal enum SessionFormat
{
    /// <summary>A string with an expiry: SET with EX.</summary>
    ExpiringString,

    /// <summary>A hash of five fields with an expiry: HSET, then EXPIRE.</summary>
    ExpiringHash,

    /// <summary>A string without an expiry, which the server may evict.</summary>
    CachedString,
}

/// <summary>
/// RESP with the requests of a session store, for values of any length. Every reply is verified, which requires that a fill writes the
/// keys before they are overwritten.
/// </summary>
/// <param name="data">The keys and values.</param>
/// <param name="format">The commands to use.</param>
internal sealed class SessionWire(Dataset data, SessionFormat format) : WireProtocol(data)
{
    /// <summary>The length of every key: "session:" and twelve digits.</summary>
    public const int KeyBytes = 20;

    private static readonly byte[][] Fields = Array.ConvertAll(["user", "name", "mail", "role", "data"], Encoding.ASCII.GetBytes);

    private readonly ReplyScanner _scanner = new();
    private readonly ArrayBufferWriter<byte> _request = new();
    private readonly Queue<Expected> _expected = new();
    private readonly byte[] _key = Encoding.ASCII.GetBytes("session:".PadRight(KeyBytes, '0'));
    private readonly byte[] _value = new byte[data.ValueBytesMax];

    /// <summary>The wrong reply to an HSET. It is reported when the reply to EXPIRE completes the write.</summary>
    private byte[]? _wrongReply;

    private enum Expected
    {
        Ok,
        FieldsAdded,
        FieldsReplaced,
        ExpirySet,
        Value,
    }

    public override int RequestBytesMax => 256 + Data.ValueBytesMax;

    /// <summary>A day, so that no key expires during a run.</summary>
    private static ReadOnlySpan<byte> TimeToLiveSeconds => "86400"u8;

    public override int WritePut(Span<byte> output, int key, int version)
    {
        var value = _value.AsSpan(0, Data.LengthOf(key, version));
        Data.WriteValue(value, key, version);
        if (format == SessionFormat.ExpiringHash)
            WriteHash(key, value);
        else
            WriteString(key, value);
        return Flush(output);
    }

    public override int WriteGet(Span<byte> output, int key)
    {
        var fields = format == SessionFormat.ExpiringHash ? Fields : [];
        Begin(fields.Length > 0 ? "HMGET"u8 : "GET"u8, key, fields.Length, Expected.Value);
        foreach (var field in fields)
            RequestWriter.Argument(_request, field);
        return Flush(output);
    }

    public override int SlotOf(int key, bool isPut) => HashSlot.Of(NameOf(key));

    public override OperationStatus Read(ReadOnlySpan<byte> input, out int consumed, out ReplyKind kind, out ReadOnlySpan<byte> text)
    {
        kind = ReplyKind.Error;
        text = default;
        var status = _scanner.Scan(input, out consumed);
        if (status != OperationStatus.Done)
            return status;
        if (!_expected.TryDequeue(out var expected))
            return OperationStatus.InvalidData;

        var reply = input[..consumed];
        kind = expected == Expected.Value ? ReadValue(reply, out text) : ReadAcknowledgement(reply, expected, out text);
        return status;
    }

    private static ReadOnlySpan<byte> BytesOf(Expected expected) => expected switch
    {
        Expected.FieldsAdded => ":5\r\n"u8,
        Expected.FieldsReplaced => ":0\r\n"u8,
        Expected.ExpirySet => ":1\r\n"u8,
        _ => "+OK\r\n"u8,
    };

    private void WriteString(int key, ReadOnlySpan<byte> value)
    {
        var expires = format == SessionFormat.ExpiringString;
        Begin("SET"u8, key, expires ? 3 : 1, Expected.Ok);
        RequestWriter.Argument(_request, value);
        if (!expires)
            return;
        RequestWriter.Argument(_request, "EX"u8);
        RequestWriter.Argument(_request, TimeToLiveSeconds);
    }

    /// <summary>Divides the value evenly among the fields.</summary>
    private void WriteHash(int key, ReadOnlySpan<byte> value)
    {
        Begin("HSET"u8, key, 2 * Fields.Length, key < Data.Written ? Expected.FieldsReplaced : Expected.FieldsAdded);
        for (var i = 0; i < Fields.Length; i++)
        {
            RequestWriter.Argument(_request, Fields[i]);
            RequestWriter.Argument(_request, value[(i * value.Length / Fields.Length)..((i + 1) * value.Length / Fields.Length)]);
        }

        Begin("EXPIRE"u8, key, 1, Expected.ExpirySet);
        RequestWriter.Argument(_request, TimeToLiveSeconds);
    }

    private void Begin(ReadOnlySpan<byte> command, int key, int argumentsAfterKey, Expected reply)
    {
        RequestWriter.Begin(_request, 2 + argumentsAfterKey);
        RequestWriter.Argument(_request, command);
        RequestWriter.Argument(_request, NameOf(key));
        _expected.Enqueue(reply);
    }

    private int Flush(Span<byte> output)
    {
        var length = _request.WrittenCount;
        _request.WrittenSpan.CopyTo(output);
        _request.ResetWrittenCount();
        return length;
    }

    private byte[] NameOf(int key)
    {
        Dataset.WriteDigits(_key.AsSpan(KeyBytes - Dataset.Digits), key);
        return _key;
    }

    private ReplyKind ReadAcknowledgement(ReadOnlySpan<byte> reply, Expected expected, out ReadOnlySpan<byte> text)
    {
        text = default;
        if (!reply.SequenceEqual(BytesOf(expected)))
            _wrongReply ??= reply[..^2].ToArray();
        if (expected is Expected.FieldsAdded or Expected.FieldsReplaced)
            return ReplyKind.Intermediate;
        if (_wrongReply is null)
            return ReplyKind.Ok;

        text = _wrongReply;
        _wrongReply = null;
        return ReplyKind.Error;
    }

    /// <summary>Joins the fields of a hash to the value that was written.</summary>
    private ReplyKind ReadValue(ReadOnlySpan<byte> reply, out ReadOnlySpan<byte> text)
    {
        text = reply[..^2];
        new ReplyReader().Read(reply, out var parsed, out _);
        if (parsed!.IsError)
            return ReplyKind.Error;

        IReadOnlyList<RespValue> parts = parsed.Kind == RespKind.Array ? parsed.Items : [parsed];
        if (parts.Any(static part => part.IsNull))
            return format == SessionFormat.CachedString ? ReplyKind.Unverified : ReplyKind.Nil;
        text = parts.SelectMany(static part => part.Bytes.ToArray()).ToArray();
        return ReplyKind.Value;
    }
}
