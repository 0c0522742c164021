using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Core.Operations.Server;

namespace AkkaKv.Core.Operations;

/// <summary>
/// One request of an <see cref="EntryKind.Requests"/> payload. It refers to the bytes that it was read from. Rule R9 explains the numbers.
/// </summary>
/// <param name="sessionId">The session; 0 for internal requests, which are executed each time they appear.</param>
/// <param name="sequence">
/// The request's number in its session; without a session, any number by which the sender recognizes the result.
/// </param>
/// <param name="low">The session has received the results of all lower sequence numbers, so they may be discarded.</param>
/// <param name="count">The number of commands.</param>
/// <param name="commands">The commands, for <see cref="OperationReader"/>.</param>
internal readonly ref struct RequestFrame(long sessionId, long sequence, long low, int count, ReadOnlySpan<byte> commands)
{
    public long SessionId { get; } = sessionId;

    public long Sequence { get; } = sequence;

    public long Low { get; } = low;

    public int Count { get; } = count;

    public ReadOnlySpan<byte> Commands { get; } = commands;
}

/// <summary>
/// Encodes the requests that an entry's payload contains. Each is, in little-endian: session i64, sequence i64, low i64, number of commands
/// i32, length of the commands i32, commands.
/// </summary>
internal static class RequestCodec
{
    /// <summary>The length of a request's header.</summary>
    public const int HeaderBytes = (3 * sizeof(long)) + (2 * sizeof(int));

    /// <summary>Appends one request to <paramref name="output"/>.</summary>
    public static void Write(
        IBufferWriter<byte> output, long sessionId, long sequence, long low, int count, ReadOnlySpan<byte> commands)
    {
        WriteHeader(output.GetSpan(HeaderBytes), sessionId, sequence, low, count, commands.Length);
        output.Advance(HeaderBytes);
        output.Write(commands);
    }

    /// <summary>Writes the header for commands of the given length.</summary>
    public static void WriteHeader(Span<byte> header, long sessionId, long sequence, long low, int count, int length)
    {
        BinaryPrimitives.WriteInt64LittleEndian(header, sessionId);
        BinaryPrimitives.WriteInt64LittleEndian(header[8..], sequence);
        BinaryPrimitives.WriteInt64LittleEndian(header[16..], low);
        BinaryPrimitives.WriteInt32LittleEndian(header[24..], count);
        BinaryPrimitives.WriteInt32LittleEndian(header[28..], length);
    }

    /// <summary>
    /// Takes one request from the front of <paramref name="payload"/>. At malformed bytes, it consumes nothing and returns false. The
    /// commands are not validated, see <see cref="Validate"/>.
    /// </summary>
    public static bool TryRead(scoped ref ReadOnlySpan<byte> payload, out RequestFrame request)
    {
        request = default;
        if (payload.Length < HeaderBytes) return false;
        var length = BinaryPrimitives.ReadInt32LittleEndian(payload[28..]);
        if (length < 0 || length > payload.Length - HeaderBytes) return false;
        request = new RequestFrame(
            BinaryPrimitives.ReadInt64LittleEndian(payload),
            BinaryPrimitives.ReadInt64LittleEndian(payload[8..]),
            BinaryPrimitives.ReadInt64LittleEndian(payload[16..]),
            BinaryPrimitives.ReadInt32LittleEndian(payload[24..]),
            payload.Slice(HeaderBytes, length));
        payload = payload[(HeaderBytes + length)..];
        return true;
    }

    /// <summary>
    /// Returns true if the bytes are one or more requests whose commands are all valid and allowed in their session. The leader checks this
    /// before it accepts a request, so that everything in a log can be applied.
    /// </summary>
    /// <param name="payload">The encoded requests.</param>
    /// <param name="reader">A reader for the commands that this server supports.</param>
    /// <param name="features">The features of the highest level that all servers support (rule R22).</param>
    public static bool Validate(ReadOnlySpan<byte> payload, OperationReader reader, Features features)
    {
        if (payload.IsEmpty) return false;
        while (!payload.IsEmpty)
        {
            if (!TryRead(ref payload, out var request) || request.SessionId < 0 || request.Count <= 0) return false;
            var commands = request.Commands;
            for (var i = 0; i < request.Count; i++)
            {
                if (!reader.TryRead(ref commands, out var command)) return false;
                if (!IsLoggable(command, isInternal: request.SessionId == 0, features)) return false;
            }

            if (!commands.IsEmpty) return false;
        }

        return true;
    }

    /// <summary>Returns true if a command can be applied. Reads of the whole store are refused: one server answers them.</summary>
    internal static bool IsLoggable(in OperationFrame command, bool isInternal, Features features)
    {
        var operation = command.Operation;
        return operation.IsInternal == isInternal
            && operation.Level <= features.Level
            && command.IsDecodableAt(features)
            && command.ValueBytesMax <= features.ValueBytesMax
            && operation is not RaiseLevel // Only the leader itself raises the level.
            && !(operation.Keys.IsWholeStore && operation.Is(CommandFlags.ReadOnly))
            && (IsValidAt(features, command) || (features.HasCorrectedCommands && IsValidAt(Features.V2, command)))
            && operation.LevelOf(command.Arguments) <= features.Level;
    }

    /// <summary>
    /// The origin may have validated a command before it saw the level rise. Such a command is logged, and <see cref="Operation.Apply"/>
    /// replies with the error of the new level.
    /// </summary>
    private static bool IsValidAt(Features features, in OperationFrame command) =>
        command.Operation.Validate(command.Arguments, Limits.KeyBytesMax, features.ValueBytesMax, features) is null;
}
