using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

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
        if (x.Budget.IsRefused) return;
        if (item is not null) x.Remove(item);
    }
}

internal sealed class GetEx() : Operation(
    15, "string", "GETEX key [" + ExpiryOption.Syntax + "|PERSIST]", "Returns a value and sets its expiry.",
    CommandFlags.Write | CommandFlags.Fast | CommandFlags.ReturnsStrings, KeySpec.One)
{
    /// <summary>Without an option, GETEX is equivalent to GET.</summary>
    public override bool IsReadOnly(RequestArguments arguments) => arguments.Count == 2;

    protected override string? Check(RequestArguments arguments) => ReadExpiry(arguments, out _);

    internal override void Run(ref Execution x)
    {
        if (x.Count == 2)
        {
            if (x.TryFindString(x[1], out var found)) x.Value(found);
            return;
        }

        if (!x.TryLookupStringForWrite(x[1], out var target)) return;
        x.Value(target.Item);
        if (x.Budget.IsRefused) return;
        if (target.Item is not { } item) return;
        ReadExpiry(x.Arguments, out var expiry);
        var expireAt = expiry.For(item, x);
        if (expireAt != item.ExpireAt) x.Write(target, item, expireAt);
    }

    /// <summary>Returns the error, or null. As in Redis, the option may be repeated, and the last one counts.</summary>
    private string? ReadExpiry(RequestArguments arguments, out Expiry expiry)
    {
        expiry = Expiry.None;
        for (var i = 2; i < arguments.Count; i++)
        {
            if (i > 2 && !arguments.Is(i, arguments[2])) return Errors.Syntax;
            if (arguments.Is(i, "PERSIST"u8)) continue;
            if (!ExpiryOption.TryRead(arguments, i++, Name, out expiry, out var error)) return Errors.Syntax;
            if (error is not null) return error;
        }

        return null;
    }
}
