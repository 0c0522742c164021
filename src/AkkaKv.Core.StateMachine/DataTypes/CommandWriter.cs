using System.Buffers;
using System.Buffers.Text;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.DataTypes;

/// <summary>Encodes commands in RESP, one argument at a time, and splits long runs of elements over several commands.</summary>
/// <param name="output">Receives whole commands, a few hundred kilobytes at a time.</param>
internal sealed class CommandWriter(Action<ReadOnlySpan<byte>> output)
{
    /// <summary>Arguments at which a batch ends. It is far below what a server accepts, so that no command delays other clients.</summary>
    private const int BatchArgumentsMax = 512;

    /// <summary>Bytes of a batch with several elements. A longer element gets its own command, and so fits the request limit.</summary>
    private const int BatchBytesMax = 256 * 1024;

    private const int BufferBytes = 256 * 1024;
    private const int Int64CharsMax = 20;

    private readonly ArrayBufferWriter<byte> _commands = new();

    /// <summary>The arguments of the open command, which wait here because their count precedes them on the wire.</summary>
    private readonly ArrayBufferWriter<byte> _arguments = new();
    private int _argumentCount;

    public CommandWriter Add(ReadOnlySpan<byte> argument)
    {
        RequestWriter.Argument(_arguments, argument);
        _argumentCount++;
        return this;
    }

    public CommandWriter Add(long number)
    {
        Span<byte> text = stackalloc byte[Int64CharsMax];
        Utf8Formatter.TryFormat(number, text, out var length);
        return Add(text[..length]);
    }

    public CommandWriter Add(double score)
    {
        Span<byte> text = stackalloc byte[RespDouble.CharsMax];
        return Add(text[..RespDouble.Format(score, text)]);
    }

    public CommandWriter Add(StreamId id) => Add(id.Format(stackalloc byte[StreamId.TextMax]));

    /// <summary>Prepares for one more element of <c>name key element...</c>, and starts another command if the open one is full.</summary>
    public CommandWriter Batch(ReadOnlySpan<byte> name, ReadOnlySpan<byte> key, int elementBytes)
    {
        if (_argumentCount >= BatchArgumentsMax || _arguments.WrittenCount + elementBytes > BatchBytesMax)
            End();
        return _argumentCount == 0 ? Add(name).Add(key) : this;
    }

    /// <summary>Completes the open command, if there is one.</summary>
    public void End()
    {
        if (_argumentCount == 0)
            return;
        RequestWriter.Begin(_commands, _argumentCount);
        _commands.Write(_arguments.WrittenSpan);
        _arguments.ResetWrittenCount();
        _argumentCount = 0;
        if (_commands.WrittenCount >= BufferBytes)
            Flush();
    }

    /// <summary>Writes all completed commands to the output.</summary>
    public void Flush()
    {
        output(_commands.WrittenSpan);
        _commands.ResetWrittenCount();
    }
}
