using System.Buffers;
using System.Buffers.Binary;

namespace AkkaKv.Core.Operations.Legacy;

/// <summary>
/// Translates requests from the old log format, in which each command had its own layout, to the current one. Such entries remain in a log
/// until it is compacted. This class, <see cref="EntryKind.UnboundedRequests"/> and their tests can be removed once upgrades from versions
/// that wrote them are no longer supported.
/// <para>
/// A command is its length (i32), its code (u8) and a body, in which byte strings are length-prefixed and numbers are zigzag varints. Most
/// bodies start with an options byte: the condition (bits 0 to 2), whether to return the old value (bit 3), and the kind of expiry (bits 4
/// and 5). The expiry time and the comparand follow, if the options need them.
/// </para>
/// </summary>
internal static class LegacyRequestFormat
{
    private static readonly string[] Conditions = ["", "NX", "XX", "IFEQ", "IFNE"];
    private static readonly string[] Expiries = ["", "KEEPTTL", "PX", "PXAT"];

    /// <summary>Translates the payload of a log entry.</summary>
    /// <exception cref="InvariantException">The payload is malformed, although the version that logged it validated it.</exception>
    public static ReadOnlyMemory<byte> Translate(ReadOnlySpan<byte> payload)
    {
        var output = new ArrayBufferWriter<byte>();
        var commands = new OperationWriter();
        while (!payload.IsEmpty)
        {
            Invariant.Holds(RequestCodec.TryRead(ref payload, out var request));
            var remaining = request.Commands;
            while (!remaining.IsEmpty)
            {
                var length = BinaryPrimitives.ReadInt32LittleEndian(remaining);
                var body = new CommandBody(remaining.Slice(sizeof(int) + 1, length - 1));
                Translate(remaining[sizeof(int)], ref body, commands);
                remaining = remaining[(sizeof(int) + length)..];
            }

            Invariant.Holds(commands.Count == request.Count);
            RequestCodec.Write(output, request.SessionId, request.Sequence, request.Low, request.Count, commands.Written);
            commands.Reset();
        }

        return output.WrittenMemory;
    }

    private static void Translate(byte code, ref CommandBody body, OperationWriter to)
    {
        switch (code)
        {
            case 1: Set(ref body, to); break;
            case 2: MultiSet(ref body, to); break;
            case 3: Write(to, "del", body.ReadRemaining()); break;
            case 4:
                body.ReadOptions();
                Write(to, "delex", [body.ReadBytes(), .. body.Condition]);
                break;
            case 5: Write(to, "getdel", [body.ReadBytes()]); break;
            case 6:
                body.ReadOptions();
                Write(to, "getex", [body.ReadBytes(), .. body.Expiry switch { [] => [Token("PERSIST")], [_] => [], var expiry => expiry }]);
                break;
            case 7: Write(to, "incrby", [body.ReadBytes(), body.ReadNumber()]); break;
            case 8: Write(to, "incrbyfloat", [body.ReadBytes(), body.ReadBytes()]); break;
            case 9:
                var appendLimit = body.ReadInteger();
                Write(to, "append", [body.ReadBytes(), body.ReadBytes()], appendLimit);
                break;
            case 10:
                var (limit, offset) = (body.ReadInteger(), body.ReadNumber());
                Write(to, "setrange", [body.ReadBytes(), offset, body.ReadBytes()], limit);
                break;
            case 11: Expire(ref body, to); break;
            case 12: Write(to, "persist", [body.ReadBytes()]); break;
            case 13:
                body.ReadOptions();
                Write(to, body.Condition.Length == 0 ? "rename" : "renamenx", [body.ReadBytes(), body.ReadBytes()]);
                break;
            case 14:
                body.ReadOptions();
                Write(to, "copy",
                    [body.ReadBytes(), body.ReadBytes(), .. body.Condition.Length == 0 ? [Token("REPLACE")] : Array.Empty<byte[]>()]);
                break;
            case 15: Write(to, "flushall", []); break;
            case 16: Write(to, "get", [body.ReadBytes()]); break;
            case 64:
                var version = body.ReadNumber();
                Write(to, "expireifunchanged", [body.ReadBytes(), version]);
                break;
            case 65: Write(to, "opensession", [Token($"{body.ReadByte()}"), body.ReadIncarnation()]); break;
            case 66: Write(to, "closesession", [body.ReadNumber()]); break;
            default: throw new InvariantException($"An entry holds a command {code}, which no version wrote.");
        }
    }

    private static void Set(ref CommandBody body, OperationWriter to)
    {
        body.ReadOptions();
        byte[][] get = body.ReturnsOld ? [Token("GET")] : [];
        Write(to, "set", [body.ReadBytes(), body.ReadBytes(), .. body.Condition, .. get, .. body.Expiry]);
    }

    private static void MultiSet(ref CommandBody body, OperationWriter to)
    {
        body.ReadOptions();
        var pairs = body.ReadRemaining();
        if (body.Condition.Length == 0 && body.Expiry.Length == 0) Write(to, "mset", pairs);
        else Write(to, "msetex", [Token($"{pairs.Length / 2}"), .. pairs, .. body.Condition, .. body.Expiry]);
    }

    private static void Expire(ref CommandBody body, OperationWriter to)
    {
        string[] names = ["NX", "XX", "GT", "LT"];
        body.ReadOptions();
        var conditions = body.ReadByte();
        var isAbsolute = body.Expiry[0].AsSpan().SequenceEqual("PXAT"u8);
        Write(to, isAbsolute ? "pexpireat" : "pexpire",
            [body.ReadBytes(), body.Expiry[1], .. names.Where((_, bit) => (conditions & (1 << bit)) != 0).Select(Token)]);
    }

    private static void Write(OperationWriter to, string name, byte[][] arguments, int valueBytesMax = Limits.ValueBytesMax)
    {
        to.Begin(OperationTable.Named(name), arguments.Length, valueBytesMax);
        foreach (var argument in arguments) to.Add(argument);
    }

    private static byte[] Token(string token) => System.Text.Encoding.ASCII.GetBytes(token);

    /// <summary>Reads the body of an old command. Numbers are returned as decimal text, as the current format stores them.</summary>
    private ref struct CommandBody(ReadOnlySpan<byte> body)
    {
        private ReadOnlySpan<byte> _remaining = body;

        /// <summary>The condition's keyword and its comparand, if any. Empty for an unconditional command.</summary>
        public byte[][] Condition { get; private set; } = [];

        /// <summary>The expiry's keyword and its milliseconds, if any. Empty without an expiry.</summary>
        public byte[][] Expiry { get; private set; } = [];

        public bool ReturnsOld { get; private set; }

        public void ReadOptions()
        {
            var options = ReadByte();
            ReturnsOld = (options & 8) != 0;
            var (condition, expiry) = (options & 7, options >> 4);
            if (expiry > 0) Expiry = expiry > 1 ? [Token(Expiries[expiry]), ReadNumber()] : [Token(Expiries[expiry])];
            if (condition > 0) Condition = condition > 2 ? [Token(Conditions[condition]), ReadBytes()] : [Token(Conditions[condition])];
        }

        public byte[] ReadBytes()
        {
            Invariant.Holds(Varint.TryReadBytes(ref _remaining, out var bytes));
            return bytes.ToArray();
        }

        public byte[][] ReadRemaining()
        {
            var all = new List<byte[]>();
            while (!_remaining.IsEmpty) all.Add(ReadBytes());
            return [.. all];
        }

        public int ReadInteger() => (int)ReadZigZag();

        public byte[] ReadNumber() => Token($"{ReadZigZag()}");

        public int ReadByte()
        {
            var value = _remaining[0];
            _remaining = _remaining[1..];
            return value;
        }

        public byte[] ReadIncarnation()
        {
            var incarnation = BinaryPrimitives.ReadInt64LittleEndian(_remaining);
            _remaining = _remaining[sizeof(long)..];
            return Token($"{incarnation}");
        }

        private long ReadZigZag()
        {
            Invariant.Holds(Varint.TryRead(ref _remaining, out var encoded));
            return Varint.Unfold(encoded);
        }
    }
}
