using System.IO.Hashing;
using System.Runtime.InteropServices;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// Writes or reads a file as blocks: a length, its checksum, the bytes, and their checksum. Each checksum is the seed of the next, so a
/// block is valid only in its place in its file. Nothing is allocated by a length, or parsed, before it has been verified.
/// </summary>
/// <param name="seed">A file that was written with another seed is invalid.</param>
/// <param name="onBlock">Called before each block, with the memory of the buffer. It may throw to end the work.</param>
internal sealed class BlockStream(Stream stream, ulong seed, Action<long> onBlock)
{
    /// <summary>Only a block with a single element is longer.</summary>
    private const int BlockBytes = 64 * 1024;

    private byte[] _buffer = [];
    private int _length;
    private ulong _checksum = seed;

    /// <summary>Appends an element to the current sequence.</summary>
    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var length = Page.LengthOf(key, value);
        if (_length + length > BlockBytes) Flush();
        Reserve(length);
        Page.Write(_buffer.AsSpan(_length), key, value);
        _length += length;
    }

    /// <summary>Ends a sequence of elements, which <see cref="TryReadTree"/> reads.</summary>
    public void EndTree()
    {
        Flush();
        Write([]);
    }

    public void Write(ReadOnlySpan<byte> block)
    {
        onBlock(_buffer.Length);
        Put(MemoryMarshal.AsBytes([block.Length]));
        Put(block);
    }

    /// <param name="block">Valid until the next call.</param>
    public bool TryRead(out ReadOnlySpan<byte> block)
    {
        onBlock(_buffer.Length);
        block = default;
        Span<int> length = stackalloc int[1];
        if (!TryTake(MemoryMarshal.AsBytes(length))) return false;
        Reserve(length[0]);
        block = _buffer.AsSpan(0, length[0]);
        return TryTake(_buffer.AsSpan(0, length[0]));
    }

    public bool TryReadTree(out Tree tree)
    {
        tree = default;
        var builder = new TreeBuilder();
        while (TryRead(out var block))
        {
            if (block.IsEmpty)
            {
                tree = builder.Complete();
                return true;
            }

            while (!block.IsEmpty)
                if (!Page.TryTake(ref block, out var key, out var value) || !builder.TryAdd(key, value, isOrdered: false)) return false;
        }

        return false;
    }

    private void Reserve(int length)
    {
        if (length > _buffer.Length) _buffer = new byte[Math.Max(length, BlockBytes)];
    }

    private void Flush()
    {
        if (_length > 0) Write(_buffer.AsSpan(0, _length));
        _length = 0;
    }

    private void Put(ReadOnlySpan<byte> bytes)
    {
        stream.Write(bytes);
        stream.Write(MemoryMarshal.AsBytes([NextChecksum(bytes)]));
    }

    private bool TryTake(scoped Span<byte> bytes)
    {
        Span<byte> stored = stackalloc byte[sizeof(ulong)];
        return TryFill(bytes) && TryFill(stored) && MemoryMarshal.Read<ulong>(stored) == NextChecksum(bytes);
    }

    private bool TryFill(Span<byte> bytes) => stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false) == bytes.Length;

    private ulong NextChecksum(ReadOnlySpan<byte> bytes) => _checksum = XxHash3.HashToUInt64(bytes, (long)_checksum);
}
