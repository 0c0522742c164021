using System.Buffers;
using System.Text;
using AkkaKv.Resp;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Json;

/// <summary>Writes and reads one document, in which only the id and a counter vary. Replies are checked for the id.</summary>
/// <param name="put">The command that writes, with its path if it needs one. The key goes after the name, and the text last.</param>
/// <param name="get">The command that reads, likewise.</param>
internal sealed class DocumentWire(Dataset data, string put, string get) : WireProtocol(data)
{
    /// <summary>The id is in the middle, so that finding it takes the average time.</summary>
    public const string Text = """{"name":"Wireless earbuds","brand":"Acme","description":"In-ear headphones with noise cancelling and a """
        + """charging case","price":64.99,"stock":17,"active":true,"colors":["black","white"],"id":"0000000000","connection":"""
        + """{"wireless":true,"type":"Bluetooth","range":10},"size":{"width":2.5,"height":3.1},"tags":["audio","sale"],"""
        + "\"updated\":\"2026-03-14T09:26:53Z\",\"version\":\"0000000000\",\"notes\":null}";

    private static readonly int IdOffset = Text.IndexOf("0000000000", StringComparison.Ordinal);
    private static readonly int VersionOffset = Text.LastIndexOf("0000000000", StringComparison.Ordinal);

    private readonly byte[][] _put = Array.ConvertAll(put.Split(' '), Encoding.ASCII.GetBytes);
    private readonly byte[][] _get = Array.ConvertAll(get.Split(' '), Encoding.ASCII.GetBytes);
    private readonly byte[] _text = Encoding.ASCII.GetBytes(Text);
    private readonly byte[] _key = new byte[Dataset.KeyBytes];
    private readonly ArrayBufferWriter<byte> _request = new();
    private readonly ReplyScanner _scanner = new();
    private readonly Queue<int> _keysRead = new();

    public override int RequestBytesMax => 128 + Text.Length;

    public override int WritePut(Span<byte> output, int key, int version)
    {
        Dataset.WriteDigits(_text.AsSpan(IdOffset), key);
        Dataset.WriteDigits(_text.AsSpan(VersionOffset), version);
        return Write(output, _put, key, _text);
    }

    public override int WriteGet(Span<byte> output, int key)
    {
        _keysRead.Enqueue(key);
        return Write(output, _get, key, text: null);
    }

    public override OperationStatus Read(ReadOnlySpan<byte> input, out int consumed, out ReplyKind kind, out ReadOnlySpan<byte> text)
    {
        var status = _scanner.Scan(input, out consumed);
        text = input[..consumed];
        kind = text.SequenceEqual("+OK\r\n"u8) ? ReplyKind.Ok : ReplyKind.Error;
        if (status != OperationStatus.Done || !_keysRead.TryDequeue(out var key))
            return status;

        Span<byte> id = stackalloc byte[Dataset.Digits];
        Dataset.WriteDigits(id, key);
        kind = text[0] == '$' && text.IndexOf(id) > 0 ? ReplyKind.Unverified : ReplyKind.Error;
        return status;
    }

    private int Write(Span<byte> output, byte[][] command, int key, byte[]? text)
    {
        // Strings and documents have separate keys of the same length.
        Dataset.WriteKey(_key, key);
        _key[0] = _put[0][0];
        _request.ResetWrittenCount();
        RequestWriter.Begin(_request, command.Length + (text is null ? 1 : 2));
        RequestWriter.Argument(_request, command[0]);
        RequestWriter.Argument(_request, _key);
        if (command.Length > 1)
            RequestWriter.Argument(_request, command[1]);
        if (text is not null)
            RequestWriter.Argument(_request, text);
        _request.WrittenSpan.CopyTo(output);
        return _request.WrittenCount;
    }
}
