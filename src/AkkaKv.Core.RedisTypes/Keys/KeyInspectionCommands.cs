using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Keys;

internal sealed class Exists() : PresenceOperation(43, "EXISTS key [key ...]", "Counts the given keys that exist, including repeats.");

internal sealed class Touch() : PresenceOperation(44, "TOUCH key [key ...]", "Marks keys as accessed and counts those that exist.")
{
    internal override bool CountsAsAccess => true;

    private protected override bool IgnoresNoTouch => true;
}

internal abstract class PresenceOperation(int code, string syntax, string summary) : Operation(
    code, "generic", syntax, summary, CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ReturnsSize, KeySpec.All)
{
    internal sealed override bool IgnoresValues(RequestArguments arguments) => true;

    internal sealed override void Run(ref Execution x)
    {
        var present = 0;
        for (var i = 1; i < x.Count; i++) present += x.Peek(x[i]) is null ? 0 : 1;
        x.Reply.Integer(present);
    }
}

internal sealed class KeyType() : Operation(
    45, "generic", "TYPE key", "Returns the type of a key, or none.",
    CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ReturnsSize, KeySpec.One)
{
    internal override bool IgnoresValues(RequestArguments arguments) => true;

    internal override void Run(ref Execution x) => x.Reply.SimpleString(x.Find(x[1]) is { } item ? DataTypeTable.Of(item).Name : "none"u8);
}

/// <summary>OBJECT, which tools use to inspect keys. The encoding and reference count are emulated.</summary>
internal sealed class ObjectDetails() : Operation(
    50, "generic", "OBJECT ENCODING|REFCOUNT|IDLETIME|FREQ|HELP [key]", "Returns details of a key.",
    CommandFlags.ReadOnly | CommandFlags.ReturnsSize | CommandFlags.Nondeterministic, KeySpec.OneOfSubcommand)
{
    private const string PolicyNote =
        " Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.";

    protected override string? Check(RequestArguments arguments)
    {
        var isAboutKey = arguments.Is(1, "ENCODING"u8) || arguments.Is(1, "REFCOUNT"u8) || arguments.Is(1, "IDLETIME"u8)
            || arguments.Is(1, "FREQ"u8);
        return arguments.Is(1, "HELP"u8) || (isAboutKey && arguments.Count == 3)
            ? null
            : Errors.UnknownSubcommand(arguments, Name, "ENCODING", "REFCOUNT", "IDLETIME", "FREQ");
    }

    internal override void Run(ref Execution x)
    {
        if (x.Arguments.Is(1, "HELP"u8))
        {
            x.Reply.Lines("OBJECT ENCODING|REFCOUNT|IDLETIME|FREQ key", "Returns details of a key.");
            return;
        }

        if (x.Find(x[2]) is not { } item) x.Reply.Null();
        else if (x.Arguments.Is(1, "ENCODING"u8)) WriteEncoding(ref x, item);
        else if (x.Arguments.Is(1, "REFCOUNT"u8)) x.Reply.Integer(1);
        else WriteUsage(ref x, item, wantsFrequency: x.Arguments.Is(1, "FREQ"u8));
    }

    private static void WriteUsage(ref Execution x, Item item, bool wantsFrequency)
    {
        var isByFrequency = x.Read.Inputs.Policy is EvictionPolicy.AllKeysLfu or EvictionPolicy.VolatileLfu;
        if (x.IsInLog) x.Reply.Error(x.Features.UsesLegacyErrors ? LegacyErrors.UsageInLog : InLogError(wantsFrequency));
        else if (wantsFrequency && isByFrequency) x.Reply.Integer(item.Usage.LevelAt(x.Read.Inputs.UsageClock));
        else if (wantsFrequency) x.Reply.Error("ERR An LFU maxmemory policy is not selected, access frequency not tracked." + PolicyNote);
        else if (isByFrequency) x.Reply.Error("ERR An LFU maxmemory policy is selected, idle time not tracked." + PolicyNote);
        else x.Reply.Integer((long)item.Usage.IdleAt(x.Read.Inputs.UsageClock).TotalSeconds);
    }

    /// <summary>Each server records accesses on its own, so the replicas would give different replies.</summary>
    private static string InLogError(bool wantsFrequency) =>
        $"ERR OBJECT {(wantsFrequency ? "FREQ" : "IDLETIME")} is not allowed in a script or transaction that writes";

    private static void WriteEncoding(ref Execution x, Item item)
    {
        if (item is CollectionItem collection) x.Budget.ChargeElements(Math.Min(collection.Elements.Count, NameTreeType.InspectedMax));
        x.Reply.Bulk(DataTypeTable.Of(item).EncodingOf(item, x.Settings));
    }
}
