using AkkaKv.Core;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Splits a long variadic command into several that have the same effect when they run in order.</summary>
internal static class CommandSplitter
{
    /// <summary>Below the lowest limit of any command, which is that of XACK.</summary>
    private const int ArgumentsMax = 4096;
    private const int BytesMax = Limits.ShortRequestBytesMax;

    /// <param name="name">The command's name in upper case.</param>
    public static IEnumerable<ReadOnlyMemory<byte>[]> Split(string name, ReadOnlyMemory<byte>[] command)
    {
        if (command.Length <= ArgumentsMax && command.Sum(static argument => (long)argument.Length) <= BytesMax)
            return [command];
        return name switch
        {
            "DEL" or "UNLINK" => Split(command, first: 1, step: 1),
            "MSET" or "MSETNX" => Split([Arg.Of("MSET"), .. command[1..]], first: 1, step: 2), // MSETNX is propagated only if it wrote.
            "LPUSH" or "RPUSH" or "LPUSHX" or "RPUSHX" or "SADD" or "SREM" or "ZREM" or "HDEL" or "XDEL" or "PFADD" =>
                Split(command, first: 2, step: 1),
            "HSET" or "HMSET" => Split(command, first: 2, step: 2),
            "XACK" => Split(command, first: 3, step: 1),
            "ZADD" => Split(command, AfterFlags(command), step: 2),
            "GEOADD" => Split(command, AfterFlags(command), step: 3),
            "HPEXPIREAT" or "HPERSIST" => SplitCounted(command, "FIELDS", from: 2, step: 1),
            "HSETEX" => SplitCounted(command, "FIELDS", from: 2, step: 2),
            "XDELEX" => SplitCounted(command, "IDS", from: 2, step: 1),
            "XACKDEL" => SplitCounted(command, "IDS", from: 3, step: 1),
            _ => [command],
        };
    }

    private static int AfterFlags(ReadOnlyMemory<byte>[] command) =>
        2 + command.Skip(2).TakeWhile(static argument => Arg.Upper(argument) is "NX" or "XX" or "GT" or "LT" or "CH").Count();

    /// <summary>Splits a command whose elements follow a keyword and their count. Options may stand before or after them.</summary>
    private static IEnumerable<ReadOnlyMemory<byte>[]> SplitCounted(ReadOnlyMemory<byte>[] command, string keyword, int from, int step)
    {
        var at = Array.FindIndex(command, Math.Min(from, command.Length), argument => argument.Is(keyword));
        if (at < 0 || at + 1 == command.Length || !uint.TryParse(command[at + 1].Span, out var count)
            || at + 2 + (count * step) > command.Length)
        {
            return [command];
        }

        var end = at + 2 + ((int)count * step);
        return Chunks(command[(at + 2)..end], step).Select(ReadOnlyMemory<byte>[] (chunk) =>
            [.. command[..at], .. command[end..], command[at], Arg.Of(chunk.Length / step), .. chunk]);
    }

    private static IEnumerable<ReadOnlyMemory<byte>[]> Split(ReadOnlyMemory<byte>[] command, int first, int step) =>
        first >= command.Length
            ? [command]
            : Chunks(command[first..], step).Select(ReadOnlyMemory<byte>[] (chunk) => [.. command[..first], .. chunk]);

    private static IEnumerable<ReadOnlyMemory<byte>[]> Chunks(ReadOnlyMemory<byte>[] elements, int step)
    {
        var start = 0;
        var bytes = 0L;
        for (var end = 1; end <= elements.Length; end++)
        {
            bytes += elements[end - 1].Length;
            var isFull = end % step == 0 && (end - start >= ArgumentsMax || bytes >= BytesMax);
            if (!isFull && end < elements.Length)
                continue;
            yield return elements[start..end];
            start = end;
            bytes = 0;
        }
    }
}
