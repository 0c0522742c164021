using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

/// <summary>The options of SET and MSETEX. As in Redis, they come in any order, and the last of a repeated one counts.</summary>
internal struct SetOptions
{
    /// <summary>The argument index of the expiry option; 0 if there is none.</summary>
    private int _expiryAt;

    public SetCondition Condition { get; private set; }

    /// <summary>The argument index of the comparand of IFEQ, IFNE, IFDEQ or IFDNE.</summary>
    public int Comparand { get; private set; }

    public Expiry Expiry { get; private set; }

    /// <summary>True for GET: the reply is the previous value, whether or not the write takes effect.</summary>
    public bool ReturnsOld { get; private set; }

    /// <summary>True if the command reads the current value, which must then be a string.</summary>
    public readonly bool ReadsValue => ReturnsOld || Condition >= SetCondition.IfEqual;

    /// <summary>The argument index of the first repeated condition or expiry, which needs feature level 6; 0 if there is none.</summary>
    public int FirstRepeat { get; private set; }

    /// <summary>The error reply, or null if the options are valid.</summary>
    public string? Error { get; private set; }

    /// <summary>Parses the arguments from <paramref name="start"/> to the end.</summary>
    /// <param name="isSingleKey">Whether the command sets a single key, which allows GET and the value conditions.</param>
    public static SetOptions Read(RequestArguments arguments, int start, string command, bool isSingleKey)
    {
        var options = new SetOptions();
        for (var i = start; i < arguments.Count && options.Error is null;) i += options.ReadOne(arguments, i, command, isSingleKey);
        return options;
    }

    /// <summary>Returns true if the condition holds for the item.</summary>
    public readonly bool ConditionHolds(ref Execution x, Item? item) => Condition switch
    {
        SetCondition.Always => true,
        SetCondition.IfAbsent => item is null,
        SetCondition.IfPresent => item is not null,
        _ => ValueCondition.Holds(ref x, Condition, Comparand, item),
    };

    /// <summary>Reads the option at <paramref name="i"/> and returns how many arguments it takes.</summary>
    private int ReadOne(RequestArguments arguments, int i, string command, bool isSingleKey)
    {
        if (isSingleKey && arguments.Is(i, "GET"u8))
        {
            ReturnsOld = true;
            return 1;
        }

        if (ExpiryOption.TryRead(arguments, i, command, out var expiry, out var error)) return SetExpiry(arguments, i, expiry, error);
        if (arguments.Is(i, "KEEPTTL"u8)) return SetExpiry(arguments, i, Expiry.Keep, null);
        var condition = arguments.Is(i, "NX"u8) ? SetCondition.IfAbsent
            : arguments.Is(i, "XX"u8) ? SetCondition.IfPresent
            : isSingleKey ? ValueCondition.Find(arguments, i)
            : SetCondition.Always;
        var compares = condition >= SetCondition.IfEqual;
        if (FirstRepeat == 0 && Condition != SetCondition.Always) FirstRepeat = i;
        Error = condition == SetCondition.Always || (Condition != SetCondition.Always && Condition != condition) ? Errors.Syntax
            : compares ? ValueCondition.Check(arguments, i, condition)
            : null;
        if (Error is not null) return 1;

        Condition = condition;
        Comparand = compares ? i + 1 : 0;
        return compares ? 2 : 1;
    }

    private int SetExpiry(RequestArguments arguments, int i, Expiry expiry, string? error)
    {
        if (FirstRepeat == 0 && _expiryAt > 0) FirstRepeat = i;
        Error = _expiryAt > 0 && !arguments.Is(i, arguments[_expiryAt]) ? Errors.Syntax : error;
        (Expiry, _expiryAt) = (expiry, i);
        return expiry.Kind == ExpiryKind.Keep ? 1 : 2;
    }
}
