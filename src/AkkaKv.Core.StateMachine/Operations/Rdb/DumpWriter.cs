using System.Buffers;
using System.Buffers.Binary;

namespace AkkaKv.Core.Operations.Rdb;

/// <summary>Builds a DUMP payload, or a part of an RDB file.</summary>
/// <param name="output">Takes the bytes of a file while they are written, so that a value need not fit into memory twice.</param>
internal sealed class DumpWriter(Action<ReadOnlySpan<byte>>? output = null)
{
    private const int BufferBytes = 64 * 1024;

    private readonly ArrayBufferWriter<byte> _dump = new();

    public bool IsFile => output is not null;

    /// <summary>In a file, the key of the next value. It follows the value's type.</summary>
    public ReadOnlyMemory<byte>? Key { get; set; }

    public int Length => _dump.WrittenCount;

    /// <summary>The bytes written so far.</summary>
    public ReadOnlySpan<byte> Written => _dump.WrittenSpan;

    /// <inheritdoc cref="Written"/>
    public ReadOnlyMemory<byte> WrittenMemory => _dump.WrittenMemory;

    /// <summary>Writes the RDB type of the value that follows.</summary>
    public void WriteType(DumpType type)
    {
        _dump.Write([(byte)type]);
        if (Key is { } key) WriteString(key.Span);
    }

    /// <summary>Writes a length or other unsigned number in the RDB length encoding.</summary>
    public void WriteNumber(long number) => _dump.Advance(DumpedLength.Write(_dump.GetSpan(DumpedLength.BytesMax), (ulong)number));

    public void WriteString(ReadOnlySpan<byte> text)
    {
        if (IsFile && text.Length > BufferBytes)
        {
            WriteNumber(text.Length);
            Flush();
            output!(text);
            return;
        }

        _dump.Advance(DumpedString.Write(_dump.GetSpan(DumpedLength.BytesMax + text.Length), text));
        FlushIfFull();
    }

    /// <summary>Writes a string of zeroes, which the caller may fill until the next write.</summary>
    public Span<byte> WriteZeroes(int length)
    {
        WriteNumber(length);
        var text = _dump.GetSpan(length)[..length];
        text.Clear();
        _dump.Advance(length);
        return text;
    }

    /// <summary>Makes room for this many more bytes, so that a long payload is not copied while it grows.</summary>
    public void Reserve(int bytes) => _dump.GetSpan(bytes);

    /// <summary>Writes raw bytes without a length prefix.</summary>
    public void WriteBytes(ReadOnlySpan<byte> bytes)
    {
        _dump.Write(bytes);
        FlushIfFull();
    }

    public void WriteInt64(long value)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_dump.GetSpan(sizeof(long)), value);
        _dump.Advance(sizeof(long));
    }

    /// <summary>Appends the version and checksum, and returns the payload.</summary>
    /// <param name="version">The oldest RDB version that supports the content, so that older servers can restore it.</param>
    public ReadOnlySpan<byte> Complete(ushort version)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(_dump.GetSpan(sizeof(ushort)), version);
        _dump.Advance(sizeof(ushort));
        BinaryPrimitives.WriteUInt64LittleEndian(_dump.GetSpan(sizeof(ulong)), Crc64.Compute(_dump.WrittenSpan));
        _dump.Advance(sizeof(ulong));
        return _dump.WrittenSpan;
    }

    /// <summary>Passes the rest of a file's bytes on.</summary>
    public void Flush()
    {
        output!(_dump.WrittenSpan);
        _dump.ResetWrittenCount();
    }

    private void FlushIfFull()
    {
        if (IsFile && Length >= BufferBytes) Flush();
    }
}
