using System.Buffers.Text;
using System.Diagnostics;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// Encodes commands back to back into one buffer of its own: these very bytes are forwarded, logged, replicated and applied. Not
/// thread-safe; meant to be kept by a session and used again after each <see cref="Take"/>.
/// <para>
/// There is one layout for all: the operation's code and 4096 for each database before its own, doubled, and one more if the origin's limit
/// for values follows; the limit; the
/// number of arguments; each argument as its length and its bytes. All numbers are varints (<see cref="Varint"/>). The arguments are
/// those of the client, as it wrote them.
/// </para>
/// </summary>
public sealed class OperationWriter
{
    private const int BytesKeptMax = 64 * 1024;

    private byte[] _buffer = new byte[256];
    private int _missing;

    /// <summary>Where in the buffer the commands begin: see <see cref="Frame"/>.</summary>
    private int _start;

    /// <summary>Commands written since the last <see cref="Take"/> or <see cref="Reset"/>.</summary>
    public int Count { get; private set; }

    /// <summary>Bytes written since then.</summary>
    public int Length { get; private set; }

    /// <summary>The bytes written so far; valid until the next call of any other member.</summary>
    public ReadOnlySpan<byte> Written => _buffer.AsSpan(_start, Length);

    /// <summary>
    /// After <see cref="Reserve"/>: the commands with room for the header of their request in front, see <see cref="ClientRequest.Frame"/>.
    /// Empty otherwise.
    /// </summary>
    public Memory<byte> Frame => _start == 0 ? default : _buffer.AsMemory(0, _start + Length);

    /// <summary>Bytes that can be written before those that are there have to move.</summary>
    public int Free => _buffer.Length - _start - Length;

    /// <summary>Makes room for so many bytes more, all at once: what is long is then copied once on its way into the log.</summary>
    /// <returns>The room; what is in it does not matter.</returns>
    public Span<byte> Reserve(int bytes)
    {
        if (Free < bytes)
        {
            var buffer = GC.AllocateUninitializedArray<byte>(checked(RequestCodec.HeaderBytes + Length + Math.Max(Length, bytes)));
            Written.CopyTo(buffer.AsSpan(RequestCodec.HeaderBytes));
            (_buffer, _start) = (buffer, RequestCodec.HeaderBytes);
        }

        return _buffer.AsSpan(_start + Length, bytes);
    }

    /// <summary>Writes a command as its client sent it.</summary>
    /// <param name="operation">What it is.</param>
    /// <param name="arguments">With the name, which is not written.</param>
    /// <param name="valueBytesMax">The longest value that this server allows.</param>
    /// <param name="database">The one that the client has chosen.</param>
    public void Write(Operation operation, RequestArguments arguments, int valueBytesMax, int database = 0)
    {
        Begin(operation, arguments.Count - 1, valueBytesMax, database);
        for (var i = 1; i < arguments.Count; i++) Add(arguments[i]);
    }

    /// <summary>Begins a command of so many arguments, the name not counted; <see cref="Add(ReadOnlySpan{byte})"/> gives them.</summary>
    public void Begin(Operation operation, int arguments, int valueBytesMax = Limits.ValueBytesMax, int database = 0)
    {
        Debug.Assert(_missing == 0, "The command before lacks arguments.");
        var grows = operation.Is(CommandFlags.Grows);
        var room = Room(3 * Varint.BytesMax);
        var length = Varint.Write(room, ((ulong)(operation.Code + (database * OperationTable.CodesMax)) << 1) | (grows ? 1UL : 0));
        if (grows) length += Varint.Write(room[length..], (ulong)valueBytesMax);
        Length += length + Varint.Write(room[length..], (ulong)arguments);
        _missing = arguments;
        Count++;
    }

    /// <summary>The next argument of the command that was begun.</summary>
    public void Add(ReadOnlySpan<byte> argument)
    {
        var room = Room(Varint.BytesMax + argument.Length);
        var prefix = Varint.Write(room, (ulong)argument.Length);
        argument.CopyTo(room[prefix..]);
        Length += prefix + argument.Length;
        _missing--;
    }

    /// <summary>The same, for a number: as text, like those of clients.</summary>
    public void Add(long argument)
    {
        Span<byte> text = stackalloc byte[RespNumber.DigitsMax];
        Utf8Formatter.TryFormat(argument, text, out var length);
        Add(text[..length]);
    }

    /// <summary>Returns the commands in an array of their own, and starts anew.</summary>
    public ReadOnlyMemory<byte> Take()
    {
        var commands = IsKept ? Written.ToArray() : _buffer.AsMemory(_start, Length);
        Reset();
        return commands;
    }

    /// <summary>Forgets what was written.</summary>
    public void Reset()
    {
        Length = 0;
        Count = 0;
        _missing = 0;
        if (!IsKept) (_buffer, _start) = (new byte[256], 0);
    }

    /// <summary>The buffer is used again; a long one goes with its commands.</summary>
    private bool IsKept => _buffer.Length <= BytesKeptMax && _start == 0;

    private Span<byte> Room(int bytes)
    {
        var end = _start + Length;
        if (Free < bytes) Array.Resize(ref _buffer, Math.Max(_buffer.Length * 2, checked(end + bytes)));
        return _buffer.AsSpan(end);
    }
}
