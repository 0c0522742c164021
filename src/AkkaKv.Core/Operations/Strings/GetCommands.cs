using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Strings;

internal sealed class Get() : Operation(
    2, "string", "GET key", "Returns the value of a key.", CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ReturnsStrings,
    KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (x.TryFindString(x[1], out var item)) x.Value(item);
    }
}

internal sealed class GetDel() : Operation(
    14, "string", "GETDEL key", "Returns a value and deletes its key.", CommandFlags.Write | CommandFlags.Fast, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryFindString(x[1], out var item)) return;
        x.Value(item);
        if (x.IsRefused) return;
        if (item is not null) x.Remove(item);
    }
}

internal sealed class GetEx() : Operation(
    15, "string", "GETEX key [" + ExpiryOption.Syntax + "|PERSIST]", "Returns a value and sets its expiry.",
    CommandFlags.Write | CommandFlags.Fast | CommandFlags.ReturnsStrings, KeySpec.One)
{
    /// <summary>Without an option, GETEX is equivalent to GET.</summary>
    public override bool IsReadOnly(RequestArguments arguments) => arguments.Count == 2;

    public override string? Check(RequestArguments arguments) =>
        arguments.Count == 2 || (arguments.Count == 3 && arguments.Is(2, "PERSIST"u8)) ? null
        : !ExpiryOption.TryRead(arguments, 2, Name, out _, out var error) || arguments.Count > 4 ? error ?? Errors.Syntax
        : error;

    internal override void Run(ref Execution x)
    {
        if (x.Count == 2)
        {
            if (x.TryFindString(x[1], out var found)) x.Value(found);
            return;
        }

        if (!x.TryLookupStringForWrite(x[1], out var target)) return;
        x.Value(target.Item);
        if (x.IsRefused) return;
        if (target.Item is not { } item) return;
        ExpiryOption.TryRead(x.Arguments, 2, Name, out var expiry, out _);
        var expireAt = expiry.For(item, x.Now);
        if (expireAt != item.ExpireAt) x.Write(target, item, expireAt);
    }
}
