using System.Buffers;
using System.Text;
using AkkaKv.Resp;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Tiering;

/// <summary>
/// Sends GET, and SET or APPEND, for keys of its own choice, and therefore validates the replies itself. The load generator would choose
/// the same keys in every run, which would then not be cold.
/// </summary>
internal sealed class TieringWire(TieringWorkload workload, Func<int> nextKey, bool appends) : WireProtocol(workload.Data)
{
    private readonly RespWire _wire = new(workload.Data);
    private readonly Queue<Request> _inFlight = [];

    public override int RequestBytesMax => _wire.RequestBytesMax;

    public override int WritePut(Span<byte> output, int key, int version)
    {
        var chosen = nextKey();
        _inFlight.Enqueue(new Request(chosen, IsGet: false, appends ? workload.RecordAppend(chosen) : null));
        return appends
            ? Encoding.ASCII.GetBytes(RawClient.Wire("APPEND", TieringWorkload.NameOf(chosen), TieringWorkload.Suffix), output)
            : _wire.WritePut(output, chosen, Data.NextVersion(chosen));
    }

    public override int WriteGet(Span<byte> output, int key)
    {
        var chosen = nextKey();
        _inFlight.Enqueue(new Request(chosen, IsGet: true, NewLength: null));
        return _wire.WriteGet(output, chosen);
    }

    public override OperationStatus Read(ReadOnlySpan<byte> input, out int consumed, out ReplyKind kind, out ReadOnlySpan<byte> text)
    {
        var status = _wire.Read(input, out consumed, out kind, out text);
        if (status != OperationStatus.Done || !_inFlight.TryDequeue(out var request) || kind == ReplyKind.Error)
            return status;

        var isCorrect = request switch
        {
            { IsGet: true } => workload.VersionOf(text, request.Key) is not null,
            { NewLength: { } expected } => text.StartsWith((byte)':') && RespNumber.TryParse(text[1..], out var length)
                && length == expected,
            _ => input.StartsWith("+OK\r\n"u8),
        };
        kind = isCorrect ? ReplyKind.Unverified : ReplyKind.Error;
        text = isCorrect ? default : "WRONG: a reply that does not match what was written"u8;
        return status;
    }

    private readonly record struct Request(int Key, bool IsGet, int? NewLength);
}
