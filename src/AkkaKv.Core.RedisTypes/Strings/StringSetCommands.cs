using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

/// <summary>Replies with OK, or nil if the condition does not hold. With GET, replies with the previous value.</summary>
internal sealed class Set() : SetOperation(
    1, "SET key value [NX|XX|IFEQ value|IFNE value|IFDEQ digest|IFDNE digest] [GET] [" + ExpiryOption.Syntax + "|KEEPTTL]",
    "Sets the value of a key.");

internal sealed class Put() : SetOperation(19, "PUT key value [option ...]", "Alias of SET.");

internal abstract class SetOperation(int code, string syntax, string summary) : Operation(
    code, "string", syntax, summary, CommandFlags.Write | CommandFlags.DenyOutOfMemory, KeySpec.One)
{
    private protected override string EventName => "set";

    public sealed override KeyRights PermissionsIn(RequestArguments arguments) =>
        arguments.Count == 3 || SetOptions.Read(arguments, 3, Name, isSingleKey: true) is { ReturnsOld: false, ReadsValue: false }
            ? KeyRights.Write
            : KeyRights.Both;

    protected sealed override string? Check(RequestArguments arguments) =>
        arguments.Count == 3 ? null : SetOptions.Read(arguments, 3, Name, isSingleKey: true).Error;

    internal sealed override bool IgnoresValues(RequestArguments arguments) => PermissionsIn(arguments) == KeyRights.Write;

    internal sealed override void Run(ref Execution x)
    {
        var target = x.LookupForWrite(x[1]);
        if (x.Count == 3)
        {
            x.Write(target, x[2], Item.NoExpiry);
            x.Reply.Ok();
            return;
        }

        var options = SetOptions.Read(x.Arguments, 3, Name, isSingleKey: true);
        if (options.ReadsValue && !x.IsString(target.Item)) return;
        if (options.ReturnsOld) x.Value(target.Item);
        if (x.Budget.IsRefused) return;
        var holds = options.ConditionHolds(ref x, target.Item);
        if (holds) x.Write(target, x[2], options.Expiry.For(target.Item, x));
        if (options.ReturnsOld) return;
        if (holds) x.Reply.Ok();
        else x.Reply.Null();
    }
}

internal sealed class SetNx() : Operation(
    10, "string", "SETNX key value", "Sets a key only if it does not exist.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    private protected override string EventName => "set";

    internal override bool IgnoresValues(RequestArguments arguments) => true;

    internal override void Run(ref Execution x)
    {
        var target = x.LookupForWrite(x[1]);
        if (target.Item is null) x.Write(target, x[2], Item.NoExpiry);
        x.Reply.Integer(target.Item is null ? 1 : 0);
    }
}

internal sealed class SetEx() : SetWithExpiryOperation(11, "SETEX key seconds value", isSeconds: true);

internal sealed class PSetEx() : SetWithExpiryOperation(12, "PSETEX key milliseconds value", isSeconds: false);

internal abstract class SetWithExpiryOperation(int code, string syntax, bool isSeconds) : Operation(
    code, "string", syntax, "Sets a key with a time to live.", CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory, KeySpec.One)
{
    private protected override string EventName => "set";

    protected sealed override string? Check(RequestArguments arguments) =>
        ExpiryOption.Read(arguments[2], isSeconds, isAbsolute: false, Name, out _);

    internal sealed override bool IgnoresValues(RequestArguments arguments) => true;

    internal sealed override void Run(ref Execution x)
    {
        ExpiryOption.Read(x[2], isSeconds, isAbsolute: false, Name, out var expiry);
        x.Write(x.LookupForWrite(x[1]), x[3], expiry.Resolve(x));
        x.Reply.Ok();
    }
}

internal sealed class GetSet() : Operation(
    13, "string", "GETSET key value", "Sets a key and returns its previous value.",
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    private protected override string EventName => "set";

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupStringForWrite(x[1], out var target)) return;
        x.Value(target.Item);
        if (x.Budget.IsRefused) return;
        x.Write(target, x[2], Item.NoExpiry);
    }
}
