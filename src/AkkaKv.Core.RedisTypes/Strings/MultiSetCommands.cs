using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

/// <summary>Sets all pairs atomically. If a key is repeated, its last value wins.</summary>
internal sealed class MSet() : Operation(
    16, "string", "MSET key value [key value ...]", "Sets several keys atomically.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory, KeySpec.Pairs)
{
    private protected override string EventName => "set";

    protected override string? Check(RequestArguments arguments) => KeyValuePairs.Check(arguments, Name);

    internal override bool IgnoresValues(RequestArguments arguments) => true;

    internal override void Run(ref Execution x)
    {
        if (!KeyValuePairs.TryAdmit(ref x)) return;
        KeyValuePairs.Write(ref x, 1, x.Count, Expiry.None);
        x.Reply.Ok();
    }
}

internal sealed class MSetNx() : Operation(
    17, "string", "MSETNX key value [key value ...]", "Sets several keys atomically if none of them exists.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory, KeySpec.Pairs)
{
    private protected override string EventName => "set";

    protected override string? Check(RequestArguments arguments) => KeyValuePairs.Check(arguments, Name);

    internal override bool IgnoresValues(RequestArguments arguments) => true;

    internal override void Run(ref Execution x)
    {
        if (!KeyValuePairs.TryAdmit(ref x)) return;
        var holds = KeyValuePairs.ConditionHolds(ref x, 1, x.Count, SetCondition.IfAbsent);
        if (holds) KeyValuePairs.Write(ref x, 1, x.Count, Expiry.None);
        x.Reply.Integer(holds ? 1 : 0);
    }
}

internal sealed class MSetEx() : Operation(
    18, "string", "MSETEX numkeys key value [key value ...] [NX|XX] [" + ExpiryOption.Syntax + "|KEEPTTL]",
    "Sets several keys atomically, with an expiry.",
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.MovableKeys, new KeySpec(2, 0, 2, CountAt: 1))
{
    private protected override string EventName => "set";

    protected override string? Check(RequestArguments arguments)
    {
        if (!RespNumber.TryParse(arguments[1], out var pairs) || pairs <= 0 || pairs > int.MaxValue) return "ERR invalid numkeys value";
        if (2 + (2 * pairs) > arguments.Count) return "ERR wrong number of key-value pairs";
        return SetOptions.Read(arguments, End(pairs), Name, isSingleKey: false).Error;
    }

    internal override bool IgnoresValues(RequestArguments arguments) => true;

    internal override void Run(ref Execution x)
    {
        if (!KeyValuePairs.TryAdmit(ref x)) return;
        var end = End(x.Integer(1));
        var options = SetOptions.Read(x.Arguments, end, Name, isSingleKey: false);
        var holds = KeyValuePairs.ConditionHolds(ref x, 2, end, options.Condition);
        if (holds) KeyValuePairs.Write(ref x, 2, end, options.Expiry);
        x.Reply.Integer(holds ? 1 : 0);
    }

    /// <summary>Returns the index of the first argument after the pairs.</summary>
    private static int End(long pairs) => 2 + (2 * (int)pairs);
}

/// <summary>Helpers for arguments that alternate between keys and values.</summary>
file static class KeyValuePairs
{
    /// <summary>A record's header, its cell in the table, and the entry for a replaced block or the undo log.</summary>
    private const int BytesPerKey = 128;

    public static string? Check(RequestArguments arguments, string command) =>
        arguments.Count % 2 == 0 ? Errors.WrongNumberOfArguments(command) : null;

    /// <summary>Checks that the heap has room for the new keys. Returns false after a refusal.</summary>
    public static bool TryAdmit(ref Execution x) => x.Budget.TryFit(x.InputBytes + (BytesPerKey * (x.Count / 2L)));

    public static bool ConditionHolds(ref Execution x, int start, int end, SetCondition condition)
    {
        if (condition == SetCondition.Always) return true;
        for (var i = start; i < end; i += 2)
        {
            if (x.Peek(x[i]) is null != (condition == SetCondition.IfAbsent)) return false;
        }

        return true;
    }

    public static void Write(ref Execution x, int start, int end, Expiry expiry)
    {
        for (var i = start; i < end; i += 2)
        {
            var target = x.LookupForWrite(x[i]);
            x.Write(target, x[i + 1], expiry.For(target.Item, x));
        }
    }
}
