using System.Buffers;
using System.Globalization;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Verification.Load;

/// <summary>RESP with GET and SET. Requests come from a template in which only the key's digits and the value change.</summary>
/// <param name="data">The keys and values.</param>
/// <param name="waitFor">The number of replicas that must acknowledge each write (Redis's WAIT); 0 to send no WAIT.</param>
/// <param name="usesScript">Whether to replace each write with a compare-and-delete script, like the one that releases a lock.</param>
internal sealed class RespWire(Dataset data, int waitFor = 0, bool usesScript = false) : WireProtocol(data)
{
    private const string Script = "if redis.call('get', KEYS[1]) ~= ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end";

    private const string KeyHeader = "$14\r\n";

    private readonly ReplyScanner _scanner = new();
    private readonly byte[] _get = Encoding.ASCII.GetBytes("*2\r\n$3\r\nGET\r\n" + KeyHeader);
    private readonly byte[] _put = Encoding.ASCII.GetBytes(
        (usesScript ? $"*5\r\n$4\r\nEVAL\r\n${Script.Length}\r\n{Script}\r\n$1\r\n1\r\n" : "*3\r\n$3\r\nSET\r\n") + KeyHeader);
    private readonly byte[] _valueHeader = Encoding.ASCII.GetBytes(
        string.Create(CultureInfo.InvariantCulture, $"\r\n${data.ValueBytes}\r\n"));
    private readonly byte[] _putEnd = Encoding.ASCII.GetBytes(
        waitFor == 0 ? "\r\n" : string.Create(CultureInfo.InvariantCulture, $"\r\n*3\r\n$4\r\nWAIT\r\n$1\r\n{waitFor}\r\n$1\r\n0\r\n"));

    private readonly bool _usesWait = waitFor > 0;

    public override int RequestBytesMax => 128 + Script.Length + Data.ValueBytes;

    public override int WritePut(Span<byte> output, int key, int version)
    {
        var at = 0;
        Append(output, ref at, _put);
        Dataset.WriteKey(output[at..], key);
        at += Dataset.KeyBytes;
        Append(output, ref at, _valueHeader);
        Data.WriteValue(output.Slice(at, Data.ValueBytes), key, version);
        at += Data.ValueBytes;
        Append(output, ref at, _putEnd);
        return at;
    }

    public override int WriteGet(Span<byte> output, int key)
    {
        var at = 0;
        Append(output, ref at, _get);
        Dataset.WriteKey(output[at..], key);
        at += Dataset.KeyBytes;
        Append(output, ref at, "\r\n"u8);
        return at;
    }

    public override OperationStatus Read(ReadOnlySpan<byte> input, out int consumed, out ReplyKind kind, out ReadOnlySpan<byte> text)
    {
        kind = ReplyKind.Error;
        text = default;
        var status = _scanner.Scan(input, out consumed);
        if (status != OperationStatus.Done)
            return status;

        var reply = input[..consumed];
        switch (reply[0])
        {
            case (byte)'+':
                // With WAIT, the write completes at the next reply, which reports the replicas' acknowledgments.
                kind = _usesWait ? ReplyKind.Intermediate : ReplyKind.Ok;
                break;
            case (byte)':':
                kind = RespNumber.TryParse(reply[1..^2], out var replicas) && replicas >= waitFor ? ReplyKind.Ok : ReplyKind.Error;
                text = reply[..^2];
                break;
            case (byte)'$' when reply[1] == (byte)'-':
            case (byte)'_':
                kind = ReplyKind.Nil;
                break;
            case (byte)'$':
                kind = ReplyKind.Value;
                text = reply[(reply.IndexOf((byte)'\n') + 1)..^2];
                break;
            default:
                text = reply[..^2];
                break;
        }

        return OperationStatus.Done;
    }

    private static void Append(Span<byte> output, ref int at, ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(output[at..]);
        at += bytes.Length;
    }
}
