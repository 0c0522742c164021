using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;

namespace AkkaKv.Core.Operations;

/// <summary>
/// One request of a <see cref="EntryKind.Requests"/> payload, looking into the bytes it was read from. See rule R9 for what the
/// numbers promise.
/// </summary>
/// <param name="sessionId">The session; 0 for what servers say among themselves, which is executed every time it appears.</param>
/// <param name="sequence">Its number in the session; outside any session whatever the sender likes to see again.</param>
/// <param name="low">The session has the answers of every smaller sequence: what is recorded of them may be forgotten.</param>
/// <param name="count">How many commands there are.</param>
/// <param name="commands">The commands, for <see cref="OperationReader"/>.</param>
public readonly ref struct RequestFrame(long sessionId, long sequence, long low, int count, ReadOnlySpan<byte> commands)
{
    public long SessionId { get; } = sessionId;

    public long Sequence { get; } = sequence;

    public long Low { get; } = low;

    public int Count { get; } = count;

    public ReadOnlySpan<byte> Commands { get; } = commands;
}

/// <summary>
/// The binary form of requests, back to back in the payload of an entry. Little-endian: session i64, sequence i64, low i64,
/// count of commands i32, bytes of commands i32, commands.
/// </summary>
public static class RequestCodec
{
    /// <summary>Bytes in front of the commands.</summary>
    public const int HeaderBytes = (3 * sizeof(long)) + (2 * sizeof(int));

    /// <summary>Appends one request to <paramref name="output"/>.</summary>
    public static void Write(
        IBufferWriter<byte> output, long sessionId, long sequence, long low, int count, ReadOnlySpan<byte> commands)
    {
        WriteHeader(output.GetSpan(HeaderBytes), sessionId, sequence, low, count, commands.Length);
        output.Advance(HeaderBytes);
        output.Write(commands);
    }

    /// <summary>Writes what stands in front of commands of so many bytes.</summary>
    public static void WriteHeader(Span<byte> header, long sessionId, long sequence, long low, int count, int length)
    {
        BinaryPrimitives.WriteInt64LittleEndian(header, sessionId);
        BinaryPrimitives.WriteInt64LittleEndian(header[8..], sequence);
        BinaryPrimitives.WriteInt64LittleEndian(header[16..], low);
        BinaryPrimitives.WriteInt32LittleEndian(header[24..], count);
        BinaryPrimitives.WriteInt32LittleEndian(header[28..], length);
    }

    /// <summary>
    /// Takes one request from the front of <paramref name="payload"/>. Bad bytes never throw: it returns false and consumes nothing.
    /// The commands are not looked at, see <see cref="Validate"/>.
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
    /// True if these bytes are one or more good requests, with no command that its session does not allow and none that could not be
    /// applied. The leader asks before it accepts a request, so that whatever is in a log can be applied.
    /// </summary>
    /// <param name="payload">The bytes.</param>
    /// <param name="reader">Reads what this server knows.</param>
    /// <param name="level">The highest feature level that all servers know (rule R22).</param>
    public static bool Validate(ReadOnlySpan<byte> payload, OperationReader reader, int level = int.MaxValue)
    {
        if (payload.IsEmpty) return false;
        while (!payload.IsEmpty)
        {
            if (!TryRead(ref payload, out var request) || request.SessionId < 0 || request.Count <= 0) return false;
            var commands = request.Commands;
            for (var i = 0; i < request.Count; i++)
            {
                if (!reader.TryRead(ref commands, out var command)) return false;
                if (!IsGood(command, isInternal: request.SessionId == 0, level)) return false;
            }

            if (!commands.IsEmpty) return false;
        }

        return true;
    }

    /// <summary>What looks at the whole store answers from one server, where it costs nobody else anything.</summary>
    private static bool IsGood(in OperationFrame command, bool isInternal, int level)
    {
        var operation = command.Operation;
        return operation.IsInternal == isInternal
            && operation.Level <= level
            && operation is not RaiseLevel // The leader says that, and asks nobody.
            && !(operation.Keys.IsWholeStore && operation.Is(CommandFlags.ReadOnly))
            && (IsValidAt(level, command) || (level >= FeatureLevel.V3 && IsValidAt(FeatureLevel.V2, command)))
            && (operation is not Transaction || Transaction.LevelOf(command.Arguments) <= level);
    }

    /// <summary>
    /// The origin may have validated a command before it saw the level rise. Such a command is logged, and <see cref="Operation.Apply"/>
    /// replies with the error of the new level.
    /// </summary>
    private static bool IsValidAt(int level, in OperationFrame command) =>
        command.Operation.Objection(command.Arguments, Limits.KeyBytesMax, Limits.ValueBytesMax, level) is null;
}
