using System.Buffers.Binary;
using System.Collections.Frozen;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.RedisTypes.Strings;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// Rewrites the commands of an append-only file or a replication stream as commands that a client may send. Redis accepts forms from its
/// primary that it refuses from clients, and has no limit on the number of arguments.
/// </summary>
internal sealed class CommandTranslator(ImportWarnings warnings, SearchTranslator search)
{
    private static readonly FrozenSet<string> Supported =
    [
        .. OperationTable.All.Where(static operation => !operation.IsInternal)
            .Select(static operation => operation.Name.Split('|')[0].ToUpperInvariant()),
        "PUBLISH", "SPUBLISH", "RESTORE-ASKING", "XNACK",
    ];

    /// <summary>Commands that change only caches, internal encodings, or state for idempotent producers.</summary>
    private static readonly FrozenSet<string> Dropped = ["PING", "REPLCONF", "SCRIPT", "PFCOUNT", "PFDEBUG", "XCFGSET", "XIDMPRECORD"];

    private bool _isValkey;

    /// <summary>True for Valkey and for Redis before 8, where JSON.DEL of the root's last child does not delete the key.</summary>
    private bool _keepsEmptyDocuments;

    public SearchTranslator Search => search;

    /// <summary>Returns why the store cannot apply a change, or null if it can.</summary>
    public static string? FindProblem(SourceChange change)
    {
        var name = Arg.Upper(change.Command[0]);
        var isSupported = Supported.Contains(name) || SearchTranslator.Handles(name);
        if (Dropped.Contains(name) || (isSupported && change.Database < Limits.DatabasesMax))
            return null;
        var key = change.Command.Length > 1 ? $" on key {Arg.Quote(change.Command[1].Span)}" : "";
        var reason = isSupported ? $"is beyond the last database, {Limits.DatabasesMax - 1}" : "is not supported";
        return $"Command {Arg.Quote(change.Command[0].Span)}{key} in database {change.Database} {reason}.";
    }

    /// <summary>Learns the source's product and version from a field in the header of its snapshot.</summary>
    public void ReadHeaderField(ReadOnlyMemory<byte> name, ReadOnlySpan<byte> value)
    {
        _isValkey |= name.Is("valkey-ver");
        _keepsEmptyDocuments |= _isValkey || (name.Is("redis-ver") && value is [< (byte)'8', (byte)'.', ..]);
    }

    /// <summary>Returns the commands that have the same effect on the data: none, one or several.</summary>
    public IEnumerable<ReadOnlyMemory<byte>[]> Translate(SourceChange change)
    {
        var command = change.Command;
        var name = Arg.Upper(change.Command[0]);
        if (change.DropsIndexes)
            search.OnFlush();
        if (name is "XCFGSET" or "XIDMPRECORD" && command.Length > 1)
            warnings.AddDroppedProducers(command[1].Span);
        if (_isValkey && JsonTranslator.DescribeValkeyDifference(name, command) is { } difference)
            warnings.Add($"Key {Arg.Quote(command[1].Span)} may differ from the source's: {difference}.");
        return name switch
        {
            _ when Dropped.Contains(name) => [],
            _ when SearchTranslator.Handles(name) => search.Translate(change),
            "XADD" or "XTRIM" when command.Length > 2 => [WithPlainStreamOptions(command)],
            "SET" when command.Length > 4 => [WithLastExpiry(command, optionsAt: 3)],
            "MSETEX" when command.Length > 1 && ushort.TryParse(command[1].Span, out var pairs) =>
                [WithLastExpiry(command, 2 + (2 * pairs))],
            "XNACK" when command.Length > 6 => ReleaseEntries(command),
            "JSON.MSET" when command.Length > 1 && command.Length % 3 == 1 => JsonTranslator.SplitSets(command),
            "JSON.DEL" or "JSON.FORGET" when command.Length == 3 && _keepsEmptyDocuments => [JsonTranslator.KeepEmptyDocument(command)],
            "JSON.ARRPOP" when command.Length == 4 => [JsonTranslator.WithPlainIndex(command)],

            // An item that a full filter refuses must not end the import. BF.MADD has that error inside its reply.
            "BF.ADD" => [[Arg.Of("BF.MADD"), .. command[1..]]],
            "RESTORE" or "RESTORE-ASKING" when command.Length > 3 =>
                [[Arg.Of("RESTORE"), command[1], command[2], WithChecksum(command[3]), .. command[4..]]],
            "FUNCTION" when command.Length == 3 && command[1].Is("LOAD") => [[command[0], command[1], Arg.Of("REPLACE"), command[2]]],
            _ => CommandSplitter.Split(name, command),
        };
    }

    /// <summary>Redis 8.10 propagates HIMPORT as a RESTORE whose checksum is zero.</summary>
    private static ReadOnlyMemory<byte> WithChecksum(ReadOnlyMemory<byte> payload)
    {
        if (!payload.Span.EndsWith(new byte[sizeof(ulong)]))
            return payload;
        var copy = payload.ToArray();
        BinaryPrimitives.WriteUInt64LittleEndian(copy.AsSpan(^sizeof(ulong)), Crc64.Compute(copy.AsSpan(..^sizeof(ulong))));
        return copy;
    }

    /// <summary>
    /// Reduces options that contradict each other, such as <c>IFEQ value XX</c>, to the last expiry. Redis accepts some of those, and
    /// propagates a conditional write only if it took effect.
    /// </summary>
    private static ReadOnlyMemory<byte>[] WithLastExpiry(ReadOnlyMemory<byte>[] command, int optionsAt)
    {
        var options = new OwnedRequest("set", command.AsSpan(Math.Min(optionsAt, command.Length)));
        if (SetOptions.Read(options.Arguments, 1, "set", isSingleKey: true).Error is null)
            return command;

        ReadOnlyMemory<byte>[] expiry = [];
        for (var i = optionsAt; i < command.Length;)
        {
            var (length, isExpiry) = Arg.Upper(command[i]) switch
            {
                "NX" or "XX" or "GET" => (1, false),
                "IFEQ" or "IFNE" or "IFDEQ" or "IFDNE" => (2, false),
                "KEEPTTL" => (1, true),
                "EX" or "PX" or "EXAT" or "PXAT" => (2, true),
                _ => (0, false),
            };
            if (length == 0 || i + length > command.Length)
                return command;
            expiry = isExpiry ? command[i..(i + length)] : expiry;
            i += length;
        }

        return [.. command.AsSpan(0, optionsAt), .. expiry];
    }

    /// <summary>Removes IDMP, IDMPAUTO and LIMIT. Redis propagates a trim as the exact one that it made, and ignores LIMIT then.</summary>
    private ReadOnlyMemory<byte>[] WithPlainStreamOptions(ReadOnlyMemory<byte>[] command)
    {
        var retained = command[..2].ToList();
        var next = 2;
        while (next + 1 < command.Length)
        {
            var option = Arg.Upper(command[next]);
            var length = option switch
            {
                "NOMKSTREAM" or "KEEPREF" or "DELREF" or "ACKED" => 1,
                "MAXLEN" or "MINID" => command[next + 1].Is("=") || command[next + 1].Is("~") ? 3 : 2,
                "LIMIT" or "IDMPAUTO" => 2,
                "IDMP" => 3,
                _ => 0,
            };
            if (length == 0 || next + length > command.Length)
                break;
            if (option is "IDMP" or "IDMPAUTO")
                warnings.AddDroppedProducers(command[1].Span);
            else if (option != "LIMIT")
                retained.AddRange(command.AsSpan(next, length));
            next += length;
        }

        return [.. retained, .. command.AsSpan(next)];
    }

    /// <summary>
    /// Translates <c>XNACK key group mode IDS count id... [RETRYCOUNT count] [FORCE]</c>. As in a snapshot, the entries go to the
    /// consumer with the empty name, with a delivery time that lets any consumer claim them at once.
    /// </summary>
    private IEnumerable<ReadOnlyMemory<byte>[]> ReleaseEntries(ReadOnlyMemory<byte>[] command)
    {
        var ids = command[6..].TakeWhile(static argument => !argument.Is("RETRYCOUNT") && !argument.Is("FORCE")).ToList();
        var options = command[(6 + ids.Count)..];
        var hasCount = options.Any(static option => option.Is("RETRYCOUNT"));
        if (!hasCount && command[3].Is("FATAL"))
            options = [.. options, Arg.Of("RETRYCOUNT"), Arg.Of(long.MaxValue)];
        if (!hasCount && command[3].Is("SILENT"))
            warnings.Add($"XNACK SILENT on stream {Arg.Quote(command[1].Span)} released its entries, but kept their delivery counts.");
        return ids.Select(id => Arg.Command(["XCLAIM", command[1], command[2], "", 0, id, "TIME", 0, "JUSTID", .. options]));
    }
}
