using System.Buffers;
using AkkaKv.Resp;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Search;

/// <summary>Sends queries that were encoded in advance. A reply must be an array.</summary>
internal sealed class RecordedWire(Dataset data, IReadOnlyList<byte[]> requests) : WireProtocol(data)
{
    private readonly ReplyScanner _scanner = new();

    public override int RequestBytesMax { get; } = requests.Max(static request => request.Length);

    public override int WritePut(Span<byte> output, int key, int version) => throw new NotSupportedException("The workload only reads.");

    public override int WriteGet(Span<byte> output, int key)
    {
        requests[key].CopyTo(output);
        return requests[key].Length;
    }

    public override OperationStatus Read(ReadOnlySpan<byte> input, out int consumed, out ReplyKind kind, out ReadOnlySpan<byte> text)
    {
        var status = _scanner.Scan(input, out consumed);
        text = input[..consumed];
        kind = text.StartsWith((byte)'*') ? ReplyKind.Unverified : ReplyKind.Error;
        return status;
    }
}
