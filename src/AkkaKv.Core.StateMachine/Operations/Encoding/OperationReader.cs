using System.Buffers;
using System.Runtime.CompilerServices;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// One decoded command. It refers to the bytes that it was read from, and is valid until its reader reads the next command.
/// </summary>
/// <param name="operation">The command.</param>
/// <param name="arguments">The client's arguments; the name is empty.</param>
/// <param name="valueBytesMax">The origin's value size limit, see <see cref="CommandFlags.GrowsValue"/>.</param>
/// <param name="database">The selected database.</param>
internal readonly ref struct OperationFrame(Operation operation, RequestArguments arguments, int valueBytesMax, int database)
{
    public Operation Operation { get; } = operation;

    public RequestArguments Arguments { get; } = arguments;

    public int ValueBytesMax { get; } = valueBytesMax;

    public int Database { get; } = database;

    /// <summary>Returns false if a server of this feature level could not decode so many arguments.</summary>
    public bool IsDecodableAt(Features features) => features.HasConfigurableLimits || Arguments.Count - 1 <= Limits.OrdinaryArgumentsMax;
}

/// <summary>
/// Decodes the commands that <see cref="OperationWriter"/> encodes. It reuses its argument ranges, so reading allocates nothing. Not
/// thread-safe.
/// </summary>
internal sealed class OperationReader
{
    private const int RangesRetained = 1024;

    /// <summary>
    /// How far ahead of the next command an entry is prefetched, in bytes. Decoding skips over values, which defeats the CPU's prefetcher.
    /// </summary>
    private const int PrefetchDistance = 2048;

    private ArgumentRange[] _ranges = new ArgumentRange[16];

    /// <summary>Creates a reader for all commands that this build supports.</summary>
    public OperationReader()
    {
    }

    internal OperationReader(OperationSet supported) => Supported = supported;

    /// <summary>Is resolved on first use, because the public API can create an empty state in a process without a host.</summary>
    private OperationSet Supported { get => field ??= OperationSet.Supported; }

    /// <summary>Decides by their size whether the ranges of a long command may be allocated. If not, the command is not read.</summary>
    public Func<long, bool>? MayAllocate { get; init; }

    /// <summary>Returns the commands to submit again after only the first <paramref name="count"/> were executed.</summary>
    /// <param name="commands">The submitted commands, which are valid.</param>
    /// <param name="count">The number that were executed.</param>
    /// <param name="replies">What follows their replies: nothing, or <see cref="ScriptOnAnyKeys.Mark"/>.</param>
    /// <param name="scripts">Records a script that wrote undeclared keys.</param>
    public ReadOnlyMemory<byte> RemainderOf(
        ReadOnlyMemory<byte> commands, int count, ReadOnlySpan<byte> replies, UndeclaredKeyScripts scripts)
    {
        var rest = commands.Span;
        for (; count > 0; count--) Invariant.Holds(TryRead(ref rest, out _));
        commands = commands[^rest.Length..];
        if (replies.IsEmpty) return commands;
        Invariant.Holds(TryRead(ref rest, out var script));
        scripts.Add(script.Arguments[1]);
        return WrapScripts(commands.Span);
    }

    /// <summary>
    /// Wraps every script in <see cref="ScriptOnAnyKeys"/>. Later scripts may write undeclared keys too, and each would log the rest of the
    /// request again.
    /// </summary>
    private byte[] WrapScripts(ReadOnlySpan<byte> commands)
    {
        var (output, writer) = (new ArrayBufferWriter<byte>(commands.Length + 64), new OperationWriter());
        for (var rest = commands; TryRead(ref rest, out var command); commands = rest)
        {
            var one = commands[..^rest.Length];
            if (command.Operation is ScriptOperation && !command.Operation.Is(CommandFlags.ReadOnly))
            {
                writer.Reset();
                ScriptOnAnyKeys.Write(writer, one);
                one = writer.Written;
            }

            output.Write(one);
        }

        return output.WrittenSpan.ToArray();
    }

    /// <summary>Returns true if at least one of the commands has one of the flags.</summary>
    public bool AnyIs(ReadOnlySpan<byte> commands, CommandFlags flags)
    {
        while (TryRead(ref commands, out var command))
            if (command.Operation.Is(flags)) return true;
        return false;
    }

    /// <summary>Returns true if valid commands begin with a large one (rule R27).</summary>
    public bool BeginsLarge(ReadOnlySpan<byte> commands) => FirstOf(commands) is LargeCommand or UploadCommit;

    /// <summary>Returns the operation with which valid commands begin; null if there are none.</summary>
    public Operation? FirstOf(ReadOnlySpan<byte> commands) => Varint.TryRead(ref commands, out var header) ? OperationOf(header) : null;

    /// <summary>
    /// Takes one command from the front of <paramref name="commands"/>. At the end or at malformed bytes, it consumes nothing and returns
    /// false. It never throws.
    /// </summary>
    public bool TryRead(scoped ref ReadOnlySpan<byte> commands, out OperationFrame frame)
    {
        frame = default;
        var rest = commands;
        if (!Varint.TryRead(ref rest, out var header)) return false;
        var database = header / (2 * OperationTable.CodesMax);
        if (database >= Limits.DatabasesMax) return false;
        if (OperationOf(header) is not { } operation) return false;
        var valueBytesMax = (ulong)Limits.ValueBytesMax;
        if ((header & 1) != 0 && (!Varint.TryRead(ref rest, out valueBytesMax) || valueBytesMax > Limits.UploadedValueBytesMax))
            return false;
        if (!Varint.TryRead(ref rest, out var count) || count > (ulong)Math.Min(rest.Length, Limits.ArgumentsMax)) return false;
        if (count > RangesRetained && MayAllocate?.Invoke((long)count * Unsafe.SizeOf<ArgumentRange>()) == false) return false;

        // Only the frame keeps the ranges of a long command, which can take megabytes.
        var ranges = count < (ulong)_ranges.Length ? _ranges : new ArgumentRange[count + 1];
        if (ranges.Length <= RangesRetained) _ranges = ranges;
        var used = ranges.AsSpan(0, (int)count + 1);
        var end = FindArguments(commands, commands.Length - rest.Length, used[1..]);
        if (end < 0) return false;
        frame = new OperationFrame(operation, new RequestArguments(commands, used), (int)valueBytesMax, (int)database);
        commands = commands[end..];
        DecodeCounter.Increment();
        if (commands.Length >= PrefetchDistance + end) CpuCache.PrefetchBytes(commands.Slice(PrefetchDistance, end));
        return true;
    }

    private Operation? OperationOf(ulong header) => Supported.Find((header >> 1) % OperationTable.CodesMax);

    /// <summary>
    /// Returns the offset after the arguments; -1 at malformed bytes. A server decodes each command four times, so this loop keeps only an
    /// offset, which stays in a register.
    /// </summary>
    private static int FindArguments(ReadOnlySpan<byte> commands, int at, Span<ArgumentRange> ranges)
    {
        foreach (ref var range in ranges)
        {
            range = (uint)at < (uint)commands.Length && commands[at] < 0x80 ? new(at + 1, commands[at]) : LongArgumentAt(commands, at);
            at = range.Start + range.Length;
            if ((uint)at > (uint)commands.Length) return -1;
        }

        return at;
    }

    /// <summary>Returns a range that ends at -1 for malformed bytes.</summary>
    private static ArgumentRange LongArgumentAt(ReadOnlySpan<byte> commands, int at)
    {
        var rest = commands[at..];
        return Varint.TryReadBytes(ref rest, out var argument)
            ? new(commands.Length - rest.Length - argument.Length, argument.Length)
            : new(Start: -1, Length: 0);
    }
}
