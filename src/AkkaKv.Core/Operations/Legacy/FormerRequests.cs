using System.Buffers;
using System.Buffers.Binary;

namespace AkkaKv.Core.Operations.Legacy;

/// <summary>
/// Reads requests as they were written while each command had a layout of its own, and writes them as they are written now. Entries of
/// that kind stand in a log until a snapshot takes their place. This file, <see cref="EntryKind.UnboundedRequests"/> and their tests can go
/// when no server is upgraded any more from a version that wrote them.
/// <para>
/// A command was its length (i32), its code (u8) and a body, in which bytes are preceded by their length and numbers are folded. Most
/// bodies began with options: the condition (bits 0 to 2), whether the old value was wanted (3), the kind of the expiry (4 and 5); then
/// the expiry if it had a number, then the comparand if the condition compared.
/// </para>
/// </summary>
internal static class FormerRequests
{
    private static readonly string[] Conditions = ["", "NX", "XX", "IFEQ", "IFNE"];
    private static readonly string[] Expiries = ["", "KEEPTTL", "PX", "PXAT"];

    /// <summary>Writes the payload of an entry anew.</summary>
    /// <exception cref="InvariantException">It is none; the version that let it into the log had looked.</exception>
    public static ReadOnlyMemory<byte> Translate(ReadOnlySpan<byte> payload)
    {
        var output = new ArrayBufferWriter<byte>();
        var commands = new OperationWriter();
        while (!payload.IsEmpty)
        {
            Invariant.Holds(RequestCodec.TryRead(ref payload, out var request));
            var rest = request.Commands;
            while (!rest.IsEmpty)
            {
                var length = BinaryPrimitives.ReadInt32LittleEndian(rest);
                var body = new Body(rest.Slice(sizeof(int) + 1, length - 1));
                Translate(rest[sizeof(int)], ref body, commands);
                rest = rest[(sizeof(int) + length)..];
            }

            Invariant.Holds(commands.Count == request.Count);
            RequestCodec.Write(output, request.SessionId, request.Sequence, request.Low, request.Count, commands.Written);
            commands.Reset();
        }

        return output.WrittenMemory;
    }

    private static void Translate(byte code, ref Body body, OperationWriter to)
    {
        switch (code)
        {
            case 1: Set(ref body, to); break;
            case 2: MultiSet(ref body, to); break;
            case 3: Write(to, "del", body.Rest()); break;
            case 4:
                body.Options();
                Write(to, "delex", [body.Bytes(), .. body.Condition]);
                break;
            case 5: Write(to, "getdel", [body.Bytes()]); break;
            case 6:
                body.Options();
                Write(to, "getex", [body.Bytes(), .. body.Expiry switch { [] => [Word("PERSIST")], [_] => [], var expiry => expiry }]);
                break;
            case 7: Write(to, "incrby", [body.Bytes(), body.Number()]); break;
            case 8: Write(to, "incrbyfloat", [body.Bytes(), body.Bytes()]); break;
            case 9:
                var appendLimit = body.Integer();
                Write(to, "append", [body.Bytes(), body.Bytes()], appendLimit);
                break;
            case 10:
                var (limit, offset) = (body.Integer(), body.Number());
                Write(to, "setrange", [body.Bytes(), offset, body.Bytes()], limit);
                break;
            case 11: Expire(ref body, to); break;
            case 12: Write(to, "persist", [body.Bytes()]); break;
            case 13:
                body.Options();
                Write(to, body.Condition.Length == 0 ? "rename" : "renamenx", [body.Bytes(), body.Bytes()]);
                break;
            case 14:
                body.Options();
                Write(to, "copy", [body.Bytes(), body.Bytes(), .. body.Condition.Length == 0 ? [Word("REPLACE")] : Array.Empty<byte[]>()]);
                break;
            case 15: Write(to, "flushall", []); break;
            case 16: Write(to, "get", [body.Bytes()]); break;
            case 64:
                var version = body.Number();
                Write(to, "expireifunchanged", [body.Bytes(), version]);
                break;
            case 65: Write(to, "opensession", [Word($"{body.Octet()}"), body.Incarnation()]); break;
            case 66: Write(to, "closesession", [body.Number()]); break;
            default: throw new InvariantException($"An entry holds a command {code}, which no version wrote.");
        }
    }

    private static void Set(ref Body body, OperationWriter to)
    {
        body.Options();
        byte[][] get = body.ReturnsOld ? [Word("GET")] : [];
        Write(to, "set", [body.Bytes(), body.Bytes(), .. body.Condition, .. get, .. body.Expiry]);
    }

    private static void MultiSet(ref Body body, OperationWriter to)
    {
        body.Options();
        var pairs = body.Rest();
        if (body.Condition.Length == 0 && body.Expiry.Length == 0) Write(to, "mset", pairs);
        else Write(to, "msetex", [Word($"{pairs.Length / 2}"), .. pairs, .. body.Condition, .. body.Expiry]);
    }

    private static void Expire(ref Body body, OperationWriter to)
    {
        string[] names = ["NX", "XX", "GT", "LT"];
        body.Options();
        var conditions = body.Octet();
        var isAbsolute = body.Expiry[0].AsSpan().SequenceEqual("PXAT"u8);
        Write(to, isAbsolute ? "pexpireat" : "pexpire",
            [body.Bytes(), body.Expiry[1], .. names.Where((_, bit) => (conditions & (1 << bit)) != 0).Select(Word)]);
    }

    private static void Write(OperationWriter to, string name, byte[][] arguments, int valueBytesMax = Limits.ValueBytesMax)
    {
        to.Begin(OperationTable.Named(name), arguments.Length, valueBytesMax);
        foreach (var argument in arguments) to.Add(argument);
    }

    private static byte[] Word(string word) => System.Text.Encoding.ASCII.GetBytes(word);

    /// <summary>What stands behind the code; numbers come out as the text that takes their place.</summary>
    private ref struct Body(ReadOnlySpan<byte> body)
    {
        private ReadOnlySpan<byte> _rest = body;

        /// <summary>The word, with the comparand if it compares; empty for always.</summary>
        public byte[][] Condition { get; private set; } = [];

        /// <summary>The word, with the milliseconds if it has them; empty for none.</summary>
        public byte[][] Expiry { get; private set; } = [];

        public bool ReturnsOld { get; private set; }

        public void Options()
        {
            var options = Octet();
            ReturnsOld = (options & 8) != 0;
            var (condition, expiry) = (options & 7, options >> 4);
            if (expiry > 0) Expiry = expiry > 1 ? [Word(Expiries[expiry]), Number()] : [Word(Expiries[expiry])];
            if (condition > 0) Condition = condition > 2 ? [Word(Conditions[condition]), Bytes()] : [Word(Conditions[condition])];
        }

        public byte[] Bytes()
        {
            Invariant.Holds(Varint.TryReadBytes(ref _rest, out var bytes));
            return bytes.ToArray();
        }

        public byte[][] Rest()
        {
            var all = new List<byte[]>();
            while (!_rest.IsEmpty) all.Add(Bytes());
            return [.. all];
        }

        public int Integer() => (int)Folded();

        public byte[] Number() => Word($"{Folded()}");

        public int Octet()
        {
            var octet = _rest[0];
            _rest = _rest[1..];
            return octet;
        }

        public byte[] Incarnation()
        {
            var incarnation = BinaryPrimitives.ReadInt64LittleEndian(_rest);
            _rest = _rest[sizeof(long)..];
            return Word($"{incarnation}");
        }

        private long Folded()
        {
            Invariant.Holds(Varint.TryRead(ref _rest, out var folded));
            return Varint.Unfold(folded);
        }
    }
}
