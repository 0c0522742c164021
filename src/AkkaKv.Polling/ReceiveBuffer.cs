using System.Buffers;

namespace AkkaKv.Polling;

/// <summary>
/// A contiguous buffer for a connection's unconsumed input. It starts small, grows as bytes arrive or by <see cref="Reserve"/>, and
/// shrinks after an unusually large request. An empty buffer can release its memory.
/// </summary>
internal sealed class ReceiveBuffer : IDisposable
{
    private const int InitialBytes = 4 * 1024;

    /// <summary>The size to which <see cref="Release"/> shrinks a buffer that holds only a few bytes.</summary>
    private const int ShrunkBytesMin = 128;
    private const int RetainedBytesMax = 64 * 1024;

    /// <summary>The maximum size of one read. Page faults on fresh memory are slow and would stall the loop's other connections.</summary>
    private const int ReadBytesMax = 512 * 1024;

    private byte[] _buffer = [];
    private int _nextRentBytes = InitialBytes;
    private int _start;
    private int _end;
    private bool _wasFilled;

    /// <summary>True if the array has the size that <see cref="Reserve"/> was given, and does not belong to the pool.</summary>
    private bool _isReserved;

    public ReadOnlySpan<byte> Unread => _buffer.AsSpan(_start, _end - _start);

    /// <summary>The number of unconsumed bytes. Readable from any thread, like <see cref="Bytes"/>.</summary>
    public int UnreadBytes => Math.Max(0, _end - _start);

    /// <summary>The buffer's capacity.</summary>
    public int Bytes => _buffer.Length;

    public bool IsEmpty => _start == _end;

    /// <summary>True if the last read used all free space, so more input is probably waiting.</summary>
    public bool WasFilled => _wasFilled;

    /// <summary>The capacity that <see cref="Reserve"/> has allocated; 0 for an ordinary buffer.</summary>
    public int ReservedBytes => _isReserved ? _buffer.Length : 0;

    /// <summary>Removes bytes from the front. This ends a reservation, and then invalidates earlier spans.</summary>
    public void Consume(int bytes)
    {
        _start += bytes;
        if (_isReserved)
            Replace(Math.Max(InitialBytes, UnreadBytes));
    }

    /// <summary>
    /// Grows the buffer to an exact capacity for one long request. The pool would round it up to a power of two, and retain it afterwards.
    /// </summary>
    public void Reserve(int bytes)
    {
        MoveTo(GC.AllocateUninitializedArray<byte>(bytes));
        _isReserved = true;
    }

    /// <summary>Like <see cref="Consume"/> after <see cref="Reserve"/>, and returns the array, which begins with those bytes.</summary>
    public byte[] TakeReserved(int bytes)
    {
        var reserved = _buffer;
        Consume(bytes);
        return reserved;
    }

    /// <summary>Returns free space for the next read. May move the unread bytes, which invalidates earlier spans.</summary>
    /// <param name="isFrugal">True to grow the buffer only for a long request, and not for a pipeline.</param>
    public Span<byte> GetSpan(bool isFrugal = false)
    {
        var growsForPipeline = _wasFilled && !isFrugal && _buffer.Length < RetainedBytesMax;
        if (_buffer.Length < InitialBytes)
        {
            Replace(isFrugal ? InitialBytes : _nextRentBytes);
        }
        else if (IsEmpty)
        {
            _start = _end = 0;
            if (_buffer.Length > RetainedBytesMax)
                Replace(RetainedBytesMax);
            else if (growsForPipeline)
                Replace(_buffer.Length * 2); // A pipelining client: fewer, larger reads.
        }
        else if (growsForPipeline)
        {
            Replace(_buffer.Length * 2); // A pipelining client's reads rarely end on a request boundary.
        }
        else if (_isReserved ? _end == _buffer.Length : _buffer.Length - _end < _buffer.Length / 4)
        {
            if (_start >= _buffer.Length / 2)
                Replace(_buffer.Length);
            else
                Replace(_buffer.Length * 2);
        }

        return _buffer.AsSpan(_end, Math.Min(_buffer.Length - _end, ReadBytesMax));
    }

    public void Advance(int bytes)
    {
        _end += bytes;
        _wasFilled = _end == _buffer.Length;
    }

    /// <summary>
    /// Returns an empty buffer to the pool, so that idle connections hold no memory and the next connection on this thread reuses it while
    /// it is still in the CPU cache. A buffer with a partial request is shrunk if it is mostly empty.
    /// </summary>
    public void Release()
    {
        if (_buffer.Length == 0)
            return;
        if (_buffer.Length >= InitialBytes)
            _nextRentBytes = (int)Math.Min(_wasFilled ? 2L * _buffer.Length : _buffer.Length, RetainedBytesMax); // Grow for pipelines.
        if (IsEmpty)
        {
            _wasFilled = false;
            Dispose();
        }
        else if (!_isReserved && _buffer.Length > ShrunkBytesMin && UnreadBytes < _buffer.Length / 4)
        {
            Replace(Math.Max(ShrunkBytesMin, UnreadBytes * 2));
        }
    }

    public void Dispose()
    {
        _start = _end;
        MoveTo([]);
    }

    private void Replace(int bytes) => MoveTo(ArrayPool<byte>.Shared.Rent(bytes));

    private void MoveTo(byte[] replacement)
    {
        Unread.CopyTo(replacement);
        if (!_isReserved && _buffer.Length > 0)
            ArrayPool<byte>.Shared.Return(_buffer);
        (_buffer, _isReserved) = (replacement, false);
        _end -= _start;
        _start = 0;
    }
}
