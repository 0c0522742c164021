using System.Globalization;
using System.Text;
using AkkaKv.Core.Json;
using AkkaKv.Core.Operations;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Rewrites the JSON commands whose effect at the source differs from their effect here. Sources propagate them as sent.</summary>
internal static class JsonTranslator
{
    /// <summary>JSON.DEL, after which an emptied document is created again with its expiry.</summary>
    private const string DeleteAndKeepScript = """
        local empty = ({object = '{}', array = '[]'})[redis.call('JSON.TYPE', KEYS[1])]
        local expiry = redis.call('PEXPIRETIME', KEYS[1])
        redis.call('JSON.DEL', KEYS[1], ARGV[1])
        if empty and redis.call('JSON.SET', KEYS[1], '$', empty, 'NX') and expiry > 0 then redis.call('PEXPIREAT', KEYS[1], expiry) end
        """;

    /// <summary>Translates JSON.MSET. The source skips a triple whose parent is missing, or whose place an earlier one removed.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>[]> SplitSets(ReadOnlyMemory<byte>[] command)
    {
        var keys = new HashSet<string>();
        foreach (var triple in command[1..].Chunk(3))
        {
            // A path that cannot add a member gets an error if it matches nothing, but not with XX.
            var isRepeated = !keys.Add(Encoding.Latin1.GetString(triple[0].Span));
            var mayBeGone = isRepeated && Parse(triple[1]) is { IsRoot: false, CanAddMember: false };
            yield return mayBeGone ? [Arg.Of("JSON.SET"), .. triple, Arg.Of("XX")] : [Arg.Of("JSON.SET"), .. triple];
        }
    }

    /// <summary>Translates JSON.DEL with a path for a source at which a document outlives the last child of its root.</summary>
    public static ReadOnlyMemory<byte>[] KeepEmptyDocument(ReadOnlyMemory<byte>[] command) =>
        Parse(command[2]) is { IsRoot: false } ? Arg.Command("EVAL", DeleteAndKeepScript, 1, command[1], command[2]) : command;

    /// <summary>Returns true for a script of <see cref="KeepEmptyDocument"/>, which accesses only the key that it names.</summary>
    public static bool IsOwnScript(ReadOnlyMemory<byte>[] command) => command is [_, var script, ..] && script.Is(DeleteAndKeepScript);

    /// <summary>Translates JSON.ARRPOP with an index. Redis takes the last element if the index is no integer.</summary>
    public static ReadOnlyMemory<byte>[] WithPlainIndex(ReadOnlyMemory<byte>[] command) =>
        long.TryParse(command[3].Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var index)
            ? [.. command[..3], Arg.Of(index)]
            : command[..3];

    /// <summary>Returns what Valkey may have done for a command that no translation does here; null if there is nothing.</summary>
    public static string? DescribeValkeyDifference(string name, ReadOnlyMemory<byte>[] command) => name switch
    {
        "JSON.CLEAR" when command.Length > 1 => "Valkey's JSON.CLEAR also resets strings and booleans",
        "JSON.SET" when command.Length > 2 && Parse(command[2]) is { IsStatic: false } =>
            "Valkey's JSON.SET also adds members below a wildcard or a filter",
        _ => null,
    };

    private static JsonPath? Parse(ReadOnlyMemory<byte> text) =>
        JsonPathParser.Parse(text.Span, WorkBudget.Unlimited(), out var path) is null ? path : null;
}
