using System.Buffers.Text;
using System.Diagnostics;
using System.Numerics;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// Encodes consecutive commands into one buffer. These same bytes are forwarded, logged, replicated and applied. A session reuses its
/// writer after each <see cref="Take"/>. Not thread-safe.
/// <para>
/// A command consists of varints (<see cref="Varint"/>) and bytes: the header <c>2 * (code + 4096 * database) + hasLimit</c>; the origin's
/// value size limit, if <c>hasLimit</c> is 1; the number of arguments; and the length and bytes of each argument, exactly as the client
/// sent it.
/// </para>
/// </summary>
internal sealed class OperationWriter
{
    /// <summary>The size of the writer's own array. A connection has a writer, so longer commands use a pooled one.</summary>
    private const int OwnBytes = 256;

    private readonly byte[] _own = new byte[OwnBytes];
    private byte[]? _grown;
    private int _missing;

    /// <summary>The number of commands written since the last <see cref="Take"/> or <see cref="Reset"/>.</summary>
    public int Count { get; private set; }

    /// <summary>The number of bytes written since the last <see cref="Take"/> or <see cref="Reset"/>.</summary>
    public int Length { get; private set; }

    /// <summary>The bytes written so far. They are valid until any other member is called.</summary>
    public ReadOnlySpan<byte> Written => Buffer.AsSpan(0, Length);

    /// <summary>The number of bytes that can be written before the buffer must grow.</summary>
    public int Free => Buffer.Length - Length;

    /// <summary>The memory by which the writer has grown.</summary>
    public int GrownBytes => _grown?.Length ?? 0;

    /// <summary>Returns the most that <see cref="GrownBytes"/> is after this many more bytes have been written.</summary>
    public long GrownBytesAfter(int bytes) => Free >= bytes ? GrownBytes
        : LengthToFit(bytes) is var length && length > PooledBuffer.BytesMax ? length
        : (long)BitOperations.RoundUpToPowerOf2((ulong)length);

    /// <summary>Reserves space in one step, so that the buffer does not grow while a long value is written.</summary>
    /// <returns>The reserved space, uninitialized.</returns>
    public Span<byte> Reserve(int bytes)
    {
        if (Free < bytes) Grow(bytes);
        return Buffer.AsSpan(Length, bytes);
    }

    /// <summary>
    /// Makes an empty writer write into an array that is too long for the pool. The array may begin with the request that is written next,
    /// because RESP is longer than this encoding at every point, so that no argument is overwritten before it has been moved.
    /// </summary>
    public void Adopt(byte[] array)
    {
        Invariant.Holds(Length == 0 && !IsPooled(array));
        Replace(array);
    }

    /// <summary>Writes a command as its client sent it.</summary>
    /// <param name="operation">The command.</param>
    /// <param name="arguments">The arguments; the name is not written.</param>
    /// <param name="valueBytesMax">This server's value size limit.</param>
    /// <param name="database">The selected database.</param>
    public void Write(Operation operation, RequestArguments arguments, int valueBytesMax, int database = 0)
    {
        Begin(operation, arguments.Count - 1, valueBytesMax, database);
        for (var i = 1; i < arguments.Count; i++) Add(arguments[i]);
    }

    /// <summary>
    /// Begins a command with this many arguments, excluding the name. <see cref="Add(ReadOnlySpan{byte})"/> writes each of them.
    /// </summary>
    public void Begin(Operation operation, int arguments, int valueBytesMax = Limits.ValueBytesMax, int database = 0)
    {
        Debug.Assert(_missing == 0, "The previous command lacks arguments.");
        var grows = operation.Is(CommandFlags.GrowsValue);
        var span = GetSpan(3 * Varint.BytesMax);
        var length = Varint.Write(span, ((ulong)(operation.Code + (database * OperationTable.CodesMax)) << 1) | (grows ? 1UL : 0));
        if (grows) length += Varint.Write(span[length..], (ulong)valueBytesMax);
        Length += length + Varint.Write(span[length..], (ulong)arguments);
        _missing = arguments;
        Count++;
    }

    /// <summary>Writes the next argument of the current command.</summary>
    public void Add(ReadOnlySpan<byte> argument)
    {
        var span = GetSpan(Varint.BytesMax + argument.Length);
        var prefix = Varint.Write(span, (ulong)argument.Length);
        argument.CopyTo(span[prefix..]);
        Length += prefix + argument.Length;
        _missing--;
    }

    /// <summary>Writes a number as the next argument, in decimal as a client would.</summary>
    public void Add(long argument)
    {
        Span<byte> text = stackalloc byte[RespNumber.DigitsMax];
        Utf8Formatter.TryFormat(argument, text, out var length);
        Add(text[..length]);
    }

    /// <summary>Returns the commands in memory that the caller owns, and resets the writer.</summary>
    public ReadOnlyMemory<byte> Take()
    {
        var commands = _grown is null || IsPooled(_grown) ? Written.ToArray() : _grown.AsMemory(0, Length);
        Reset();
        return commands;
    }

    /// <summary>Like <see cref="Take"/>, but hands over a <see cref="PooledBuffer"/>, which the caller releases.</summary>
    public ReadOnlyMemory<byte> TakePooled()
    {
        if (_grown is null || !IsPooled(_grown)) return Take();
        var commands = PooledBuffer.Adopt(_grown, Length);
        _grown = null;
        Reset();
        return commands;
    }

    /// <summary>Discards what was written.</summary>
    public void Reset()
    {
        Length = 0;
        Count = 0;
        _missing = 0;
        Replace(null);
    }

    private byte[] Buffer => _grown ?? _own;

    private static bool IsPooled(byte[] grown) => grown.Length <= PooledBuffer.BytesMax;

    private Span<byte> GetSpan(int bytes)
    {
        if (Free < bytes) Grow(bytes);
        return Buffer.AsSpan(Length);
    }

    /// <summary>A large buffer grows by a quarter, because doubling could waste as much memory as a small heap has for clients.</summary>
    private long LengthToFit(int bytes) => (long)Length + Math.Max(Length < PooledBuffer.BytesMax ? Length : Length / 4, bytes);

    private void Grow(int bytes)
    {
        var length = checked((int)LengthToFit(bytes));
        var grown = length <= PooledBuffer.BytesMax ? BufferPool.Rent(length) : GC.AllocateUninitializedArray<byte>(length);
        Written.CopyTo(grown);
        Replace(grown);
    }

    private void Replace(byte[]? grown)
    {
        if (_grown is not null && IsPooled(_grown)) BufferPool.Return(_grown);
        _grown = grown;
    }
}
