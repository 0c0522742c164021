using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.SortedSets;

/// <summary>
/// Answers how many of the members are new, with CH how many are new or have another score now; with INCR the new score, or nil when a
/// condition did not hold.
/// </summary>
internal sealed class ZAdd() : Operation(
    200, "sorted-set", "ZADD key [NX|XX] [GT|LT] [CH] [INCR] score member [score member ...]",
    "Adds members to a sorted set, or gives them other scores.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    public override string? Check(RequestArguments arguments)
    {
        var options = AddOptions.Read(arguments);
        var rest = arguments.Count - options.End;
        if (rest == 0 || rest % 2 != 0) return Errors.Syntax;
        if (options.Error is not null) return options.Error;
        if (options.Increments && rest > 2) return "ERR INCR option supports a single increment-element pair";
        for (var i = options.End; i < arguments.Count; i += 2)
        {
            if (!FloatText.TryParse(arguments[i], out _)) return Errors.NotAFloat;
        }

        return null;
    }

    /// <summary>Nothing for a request with options.</summary>
    internal override ulong? ScoreIn(RequestArguments arguments) =>
        FloatText.TryParse(arguments[2], out var score) ? SortedSetValue.NumberOf(score) : null;

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<SortedSetValue>(x[1], out var target, out var set, out var writer)) return;
        var options = AddOptions.Read(x.Arguments);
        var score = 0.0;
        var isPut = false;
        using var adding = new Adding(set, x.Arguments.From(options.End + 1), 2, writer);
        for (var i = options.End; i < x.Count; i += 2)
        {
            score = FloatText.Read(x[i]);
            if (!adding.TryPut(ref x, options, x[i + 1], ref score, out isPut)) return;
        }

        if (options.Increments) x.Event = ZIncrBy.ItsEvent;
        x.Write(target, adding.Complete(), adding.Changes);
        if (!options.Increments) x.Reply.Integer(options.CountsChanges ? adding.Changes : adding.Added);
        else if (isPut) x.Score(score);
        else x.Reply.Null();
    }
}

/// <summary>A member that is not there counts as 0.</summary>
internal sealed class ZIncrBy() : Operation(
    201, "sorted-set", "ZINCRBY key increment member", "Adds to the score of a member.",
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    public const string ItsEvent = "zincr";

    private protected override string EventName => ItsEvent;

    public override string? Check(RequestArguments arguments) => FloatText.TryParse(arguments[2], out _) ? null : Errors.NotAFloat;

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<SortedSetValue>(x[1], out var target, out var set, out var writer)) return;
        var score = FloatText.Read(x[2]);
        var member = set.Ranking.PlaceOf(x[3]);
        if (!AddOptions.Increment.TryDecide(ref x, member, ref score, out _, out var isChange)) return;
        if (isChange) x.Write(target, set.Put(ref member, x[3], score, writer), 1);
        x.Score(score);
    }
}

/// <summary>Answers how many of the members were there.</summary>
internal sealed class ZRem() : Operation(
    202, "sorted-set", "ZREM key member [member ...]", "Removes members from a sorted set.", CommandFlags.WriteOnly | CommandFlags.Fast,
    KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<SortedSetValue>(x[1], out var target, out var set, out var writer)) return;
        var before = set.Count;
        var rest = x.Count == 3 ? set.Remove(x[2], writer) : new SortedSetValue(set.Ranking.Remove(x.Arguments.From(2), 1));
        x.Write(target, rest, before - rest.Count);
        x.Reply.Integer(before - rest.Count);
    }
}

/// <summary>What stands between the key and the first score.</summary>
internal struct AddOptions
{
    private bool _onlyNew;
    private bool _onlyOld;
    private bool _onlyGreater;
    private bool _onlyLess;

    public static AddOptions Increment => new() { Increments = true };

    /// <summary>CH: who has another score now counts, too.</summary>
    public bool CountsChanges { get; private set; }

    /// <summary>INCR: the score is added to the one there is.</summary>
    public bool Increments { get; private set; }

    /// <summary>GT or LT: the new score must be greater, or less.</summary>
    public readonly bool Compares => _onlyGreater || _onlyLess;

    /// <summary>Place of the first score.</summary>
    public int End { get; private set; }

    /// <summary>What is wrong; null when nothing is.</summary>
    public readonly string? Error =>
        _onlyNew && _onlyOld ? "ERR XX and NX options at the same time are not compatible"
        : (_onlyNew && (_onlyGreater || _onlyLess)) || (_onlyGreater && _onlyLess)
            ? "ERR GT, LT, and/or NX options at the same time are not compatible"
        : null;

    public static AddOptions Read(RequestArguments arguments)
    {
        var options = new AddOptions { End = 2 };
        while (options.End < arguments.Count && options.TryReadOne(arguments, options.End)) options.End++;
        return options;
    }

    /// <summary>Says what becomes of a member.</summary>
    /// <param name="member">See <see cref="Ranking.PlaceOf"/>.</param>
    /// <param name="score">What the client wants; becomes the score that the member gets if <paramref name="isPut"/>.</param>
    /// <param name="isPut">The options let it.</param>
    /// <param name="isChange">It is new, or its score is.</param>
    /// <returns>False when the sum is no number; that is answered.</returns>
    public readonly bool TryDecide(ref Execution x, in Place member, ref double score, out bool isPut, out bool isChange)
    {
        var isThere = member.IsFound;
        var old = isThere ? SortedSetValue.ScoreOfElement(member) : 0;
        if (isThere && Increments) score += old;
        isChange = false;
        isPut = isThere ? !_onlyNew && !(_onlyGreater && score <= old) && !(_onlyLess && score >= old) : !_onlyOld;
        if (double.IsNaN(score) && isPut)
        {
            x.Reply.Error("ERR resulting score is not a number (NaN)");
            return false;
        }

        isChange = isPut && (!isThere || score != old);
        return true;
    }

    private bool TryReadOne(RequestArguments arguments, int at)
    {
        if (arguments.Is(at, "NX"u8)) return _onlyNew = true;
        if (arguments.Is(at, "XX"u8)) return _onlyOld = true;
        if (arguments.Is(at, "GT"u8)) return _onlyGreater = true;
        if (arguments.Is(at, "LT"u8)) return _onlyLess = true;
        if (arguments.Is(at, "CH"u8)) return CountsChanges = true;
        return arguments.Is(at, "INCR"u8) && (Increments = true);
    }
}
