using System.Buffers;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>
/// The stored form of a library: the SHA-1 of its source; the length of the function list as a varint; for each function its flags (u8),
/// name and description; and the source. Each text is preceded by its length plus one as a varint, or by 0 if it is absent.
/// </summary>
internal readonly ref struct LibraryRecord
{
    private readonly ReadOnlySpan<byte> _functions;

    private LibraryRecord(ScriptId id, ReadOnlySpan<byte> functions, ReadOnlySpan<byte> source)
    {
        Id = id;
        _functions = functions;
        Source = source;
    }

    public ScriptId Id { get; }

    public ReadOnlySpan<byte> Source { get; }

    /// <summary>The functions, with their texts as ranges for <see cref="TextAt"/>.</summary>
    public List<(Range Name, int Flags, Range? Description)> Functions
    {
        get
        {
            var functions = new List<(Range, int, Range?)>();
            for (var offset = 0; offset < _functions.Length;)
            {
                var flags = _functions[offset++];
                functions.Add((Take(ref offset)!.Value, flags, Take(ref offset)));
            }

            return functions;
        }
    }

    /// <summary>The <see cref="Libraries.KeyOf"/> of each function.</summary>
    public List<byte[]> FunctionKeys
    {
        get
        {
            var keys = new List<byte[]>();
            foreach (var function in Functions) keys.Add(Libraries.KeyOf(_functions[function.Name]));
            return keys;
        }
    }

    /// <summary>Returns a name or a description in valid UTF-8.</summary>
    public ReadOnlySpan<byte> TextAt(Range range) => BoundedText.Repair(_functions[range]);

    public static LibraryRecord Read(ReadOnlySpan<byte> bytes)
    {
        var id = ScriptId.FromBytes(bytes);
        bytes = bytes[ScriptId.Length..];
        Invariant.Holds(Varint.TryReadBytes(ref bytes, out var functions));
        return new LibraryRecord(id, functions, bytes);
    }

    /// <summary>Returns true if bytes from another shard can be read.</summary>
    public static bool IsValid(ReadOnlySpan<byte> bytes)
    {
        var rest = bytes[Math.Min(ScriptId.Length, bytes.Length)..];
        if (!Varint.TryReadBytes(ref rest, out var functions)) return false;
        while (!functions.IsEmpty)
        {
            if (functions[0] >> FunctionFlags.Names.Length != 0) return false;
            functions = functions[1..];
            if (functions is [0, ..] || !TrySkip(ref functions) || !TrySkip(ref functions)) return false;
        }

        return true;

        static bool TrySkip(ref ReadOnlySpan<byte> rest)
        {
            if (!Varint.TryRead(ref rest, out var length) || length > (ulong)rest.Length + 1) return false;
            rest = rest[Math.Max(0, (int)length - 1)..];
            return true;
        }
    }

    public static byte[] Write(ScriptId id, List<RegisteredFunction> functions, ReadOnlySpan<byte> source)
    {
        var list = new ArrayBufferWriter<byte>();
        foreach (var function in functions)
        {
            list.Write([(byte)function.Flags]);
            Put(list, function.Name);
            Put(list, function.Description?.ToString());
        }

        var record = new ArrayBufferWriter<byte>();
        id.CopyTo(record.GetSpan(ScriptId.Length));
        record.Advance(ScriptId.Length);
        record.Advance(Varint.Write(record.GetSpan(Varint.BytesMax), (ulong)list.WrittenCount));
        record.Write(list.WrittenSpan);
        record.Write(source);
        return record.WrittenSpan.ToArray();
    }

    private static void Put(ArrayBufferWriter<byte> target, string? text)
    {
        var bytes = Encoding.UTF8.GetBytes(text ?? "");
        target.Advance(Varint.Write(target.GetSpan(Varint.BytesMax), text is null ? 0 : (ulong)bytes.Length + 1));
        target.Write(bytes);
    }

    private Range? Take(ref int offset)
    {
        var rest = _functions[offset..];
        Invariant.Holds(Varint.TryRead(ref rest, out var length));
        var start = _functions.Length - rest.Length;
        offset = start + Math.Max(0, (int)length - 1);
        return length == 0 ? null : start..offset;
    }
}
