using System.Buffers;

namespace AkkaKv.Polling;

/// <summary>
/// The input of one connection that was not used yet, in one piece. It begins small, grows as bytes arrive (never because a
/// length was announced), and shrinks again after an unusually large request. Without input it need not have memory.
/// </summary>
public sealed class ReceiveBuffer : IDisposable
{
    private const int InitialBytes = 4 * 1024;
    private const int RetainedBytesMax = 64 * 1024;

    /// <summary>More is not taken at once: memory that is new takes its time, and other connections wait for that.</summary>
    private const int ReadBytesMax = 512 * 1024;

    private byte[] _buffer = [];
    private int _nextRentBytes = InitialBytes;
    private int _start;
    private int _end;
    private bool _wasFilled;

    public ReadOnlySpan<byte> Unread => _buffer.AsSpan(_start, _end - _start);

    /// <summary>How much was not used yet. Callable from any thread, like <see cref="Bytes"/>.</summary>
    public int UnreadBytes => Math.Max(0, _end - _start);

    /// <summary>The memory that there is for input.</summary>
    public int Bytes => _buffer.Length;

    public bool IsEmpty => _start == _end;

    /// <summary>True if the last read used all free space, so more input is probably waiting.</summary>
    public bool WasFilled => _wasFilled;

    public void Consume(int bytes) => _start += bytes;

    /// <summary>Room for more input. Moves or replaces the unread bytes, so spans taken before are void.</summary>
    public Span<byte> GetSpan()
    {
        if (IsEmpty)
        {
            _start = _end = 0;
            if (_buffer.Length == 0)
                _buffer = ArrayPool<byte>.Shared.Rent(_nextRentBytes);
            else if (_buffer.Length > RetainedBytesMax)
                Replace(RetainedBytesMax);
            else if (_wasFilled && _buffer.Length < RetainedBytesMax)
                Replace(_buffer.Length * 2); // A pipelining client: fewer, larger reads.
        }
        else if (_wasFilled && _buffer.Length < RetainedBytesMax)
        {
            Replace(_buffer.Length * 2); // The reads of a pipeline rarely end between two requests.
        }
        else if (_buffer.Length - _end < _buffer.Length / 4)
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
    /// Gives the memory back when there is nothing in it: the next connection that receives on this thread takes it while it is still in
    /// the processor's cache, and one that is idle has none. For the beginning of a request it keeps no more than that needs.
    /// </summary>
    public void Release()
    {
        if (_buffer.Length == 0)
            return;
        if (!IsEmpty)
        {
            if (_buffer.Length > InitialBytes && UnreadBytes < _buffer.Length / 4)
                Replace(Math.Max(InitialBytes, UnreadBytes * 2));
            return;
        }

        _nextRentBytes = Math.Min(_wasFilled ? _buffer.Length * 2 : _buffer.Length, RetainedBytesMax); // Who pipelines needs fewer reads.
        _wasFilled = false;
        Dispose();
    }

    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
        _start = _end = 0;
    }

    private void Replace(int bytes)
    {
        var replacement = ArrayPool<byte>.Shared.Rent(bytes);
        Unread.CopyTo(replacement);
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = replacement;
        _end -= _start;
        _start = 0;
    }
}
