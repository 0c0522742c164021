using System.Buffers;
using System.Globalization;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>Writes the fields of a change in the <see cref="ChangeLog"/>. docs/changes.md describes them.</summary>
/// <param name="replyBytesMax">The reply size limit. A change that would exceed it is written without its request.</param>
internal sealed class ChangeWriter(int replyBytesMax)
{
    /// <summary>The id and the fields that every change has, and its place in the list of changes.</summary>
    private const int ChangeBytes = 256;

    /// <summary>The name and the framing of a key's field.</summary>
    private const int KeyFieldBytes = 24;

    /// <summary>The framing of an argument in a request, and its range when the command is decoded.</summary>
    private const int ArgumentBytes = 8;

    private readonly OperationReader _reader = new();

    /// <summary>Returns about the most memory that <see cref="Write"/> needs for a command, including the reply.</summary>
    /// <param name="length">The length of the encoded command.</param>
    public long MemoryOf(in OperationFrame command, int length)
    {
        var (keys, arguments) = (new KeyPositions(command), (long)command.Arguments.Count * ArgumentBytes);
        var bytes = ChangeBytes + arguments + (HasRequest(command.Operation, length) ? 2 * (length + arguments) : 0);
        for (var key = 0; key < keys.Count; key++) bytes += KeyFieldBytes + command.Arguments[keys[key]].Length;
        return bytes;
    }

    public void Write(ReplyWriter reply, ReadOnlySpan<byte> encoded, long timestamp)
    {
        var length = encoded.Length;
        Invariant.Holds(_reader.TryRead(ref encoded, out var command));
        var (keys, hasRequest) = (new KeyPositions(command), HasRequest(command.Operation, length));
        reply.Array(2 * (3 + keys.Count + (hasRequest ? 1 : 0)));
        WriteField(reply, "command"u8, NameOf(command.Operation));
        WriteField(reply, "database"u8, command.Database);
        WriteField(reply, "time"u8, timestamp);
        for (var key = 0; key < keys.Count; key++)
        {
            if (key == 0) reply.Bulk("key"u8);
            else reply.Bulk(string.Create(CultureInfo.InvariantCulture, $"key{key + 1}"));
            reply.Bulk(command.Arguments[keys[key]]);
        }

        if (!hasRequest) return;
        reply.Bulk("request"u8);
        reply.Bulk(RequestOf(command, length));
    }

    private static string NameOf(Operation operation) => operation switch
    {
        ExpireIfUnchanged => "expired",
        EvictIfUnchanged => "evicted",
        Transaction => "exec",
        _ => operation.Name,
    };

    /// <summary>Encodes the command as a RESP request.</summary>
    private static ReadOnlySpan<byte> RequestOf(scoped in OperationFrame command, int length)
    {
        var request = new ArrayBufferWriter<byte>(ChangeBytes + length + (command.Arguments.Count * ArgumentBytes));
        RequestWriter.Begin(request, command.Arguments.Count);
        RequestWriter.Argument(request, System.Text.Encoding.ASCII.GetBytes(command.Operation.Name.Split('|')[0].ToUpperInvariant()));
        for (var i = 1; i < command.Arguments.Count; i++) RequestWriter.Argument(request, command.Arguments[i]);
        return request.WrittenSpan;
    }

    private static void WriteField(ReplyWriter reply, ReadOnlySpan<byte> name, string value)
    {
        reply.Bulk(name);
        reply.Bulk(value);
    }

    private static void WriteField(ReplyWriter reply, ReadOnlySpan<byte> name, long value) =>
        WriteField(reply, name, value.ToString(CultureInfo.InvariantCulture));

    private bool HasRequest(Operation operation, int length) =>
        !operation.Is(CommandFlags.Internal | CommandFlags.Composed) && 2L * length < replyBytesMax;

    /// <summary>The positions of a command's keys among its arguments. A destination comes last.</summary>
    private readonly struct KeyPositions
    {
        private readonly int _first;
        private readonly int _step;
        private readonly int _destination;

        public KeyPositions(scoped in OperationFrame command)
        {
            var keys = command.Operation.Keys;
            var last = keys.LastIn(command.Arguments);
            _first = keys.FirstIn(command.Arguments);
            _step = keys.Step;
            _destination = keys.DestinationIn(command.Arguments);
            Count = (_first == 0 || last < _first ? 0 : ((last - _first) / _step) + 1) + (_destination > 0 ? 1 : 0);
        }

        public int Count { get; }

        public int this[int key] => key == Count - 1 && _destination > 0 ? _destination : _first + (key * _step);
    }
}
