using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.SortedSets;

/// <summary>
/// Replies with the number of members added; with CH, the number added or updated; with INCR, the new score, or nil if a condition did not
/// hold.
/// </summary>
internal sealed class ZAdd() : Operation(
    200, "sorted-set", "ZADD key [NX|XX] [GT|LT] [CH] [INCR] score member [score member ...]",
    "Adds members to a sorted set or updates their scores.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments)
    {
        var options = ZAddOptions.Read(arguments);
        var remaining = arguments.Count - options.End;
        if (remaining == 0 || remaining % 2 != 0) return Errors.Syntax;
        if (options.Error is not null) return options.Error;
        if (options.Increments && remaining > 2) return "ERR INCR option supports a single increment-element pair";
        for (var i = options.End; i < arguments.Count; i += 2)
        {
            if (!FloatText.TryParse(arguments[i], out _)) return Errors.NotAFloat;
        }

        return null;
    }

    /// <summary>Returns the first score, or null if the request has options.</summary>
    internal override ulong? ScoreIn(RequestArguments arguments) =>
        FloatText.TryParse(arguments[2], out var score) ? SortedSetValue.NumberOf(score) : null;

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<SortedSetValue>(x[1], out var target, out var set, out var writer)) return;
        var options = ZAddOptions.Read(x.Arguments);
        if (!x.TryAdmitEdit(target, (x.Count - options.End) / 2, ScoreIndex.Trees)) return;
        var score = 0.0;
        var isPut = false;
        using var batch = new ScoreBatch(set, x.Arguments.From(options.End + 1), 2, writer);
        for (var i = options.End; i < x.Count; i += 2)
        {
            score = FloatText.Read(x[i]);
            if (!batch.TryPut(ref x, options, x[i + 1], ref score, out isPut)) return;
        }

        if (options.Increments) x.Event = ZIncrBy.IncrementEvent;
        x.Write(target, batch.Complete(), batch.Changes);
        if (!options.Increments) x.Reply.Integer(options.CountsChanges ? batch.Changes : batch.Added);
        else if (isPut) x.Score(score);
        else x.Reply.Null();
    }
}

/// <summary>A missing member starts with a score of 0.</summary>
internal sealed class ZIncrBy() : Operation(
    201, "sorted-set", "ZINCRBY key increment member", "Increments the score of a member.",
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    public const string IncrementEvent = "zincr";

    private protected override string EventName => IncrementEvent;

    protected override string? Check(RequestArguments arguments) => FloatText.TryParse(arguments[2], out _) ? null : Errors.NotAFloat;

    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<SortedSetValue>(x[1], out var target, out var set, out var writer)) return;
        if (!x.TryAdmitEdit(target, elements: 1, ScoreIndex.Trees)) return;
        var score = FloatText.Read(x[2]);
        var member = set.ScoreIndex.FindMember(x[3]);
        if (!ZAddOptions.Increment.TryDecide(ref x, member, ref score, out _, out var isChange)) return;
        if (isChange) x.Write(target, set.Put(ref member, x[3], score, writer), 1);
        x.Score(score);
    }
}

/// <summary>Replies with the number of members removed.</summary>
internal sealed class ZRem() : Operation(
    202, "sorted-set", "ZREM key member [member ...]", "Removes members from a sorted set.", CommandFlags.WriteOnly | CommandFlags.Fast,
    KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupForWrite<SortedSetValue>(x[1], out var target, out var set, out var writer)) return;
        if (!x.TryAdmitEdit(target, x.Count - 2, ScoreIndex.Trees)) return;
        var before = set.Count;
        var remaining = x.Count == 3 ? set.Remove(x[2], writer) : new SortedSetValue(set.ScoreIndex.Remove(x.Arguments.From(2), 1));
        x.Write(target, remaining, before - remaining.Count);
        x.Reply.Integer(before - remaining.Count);
    }
}

/// <summary>The options of ZADD and GEOADD, between the key and the first score.</summary>
internal struct ZAddOptions
{
    private bool _onlyNew;
    private bool _onlyOld;
    private bool _onlyGreater;
    private bool _onlyLess;

    public static ZAddOptions Increment => new() { Increments = true };

    /// <summary>True for CH: the reply also counts members whose score changed.</summary>
    public bool CountsChanges { get; private set; }

    /// <summary>True for INCR: the score is added to the current one.</summary>
    public bool Increments { get; private set; }

    /// <summary>True for GT or LT: the new score must be greater or less than the current one.</summary>
    public readonly bool Compares => _onlyGreater || _onlyLess;

    /// <summary>The argument index of the first score.</summary>
    public int End { get; private set; }

    /// <summary>The error reply, or null if the options are valid.</summary>
    public readonly string? Error =>
        _onlyNew && _onlyOld ? "ERR XX and NX options at the same time are not compatible"
        : (_onlyNew && (_onlyGreater || _onlyLess)) || (_onlyGreater && _onlyLess)
            ? "ERR GT, LT, and/or NX options at the same time are not compatible"
        : null;

    public static ZAddOptions Read(RequestArguments arguments)
    {
        var options = new ZAddOptions { End = 2 };
        while (options.End < arguments.Count && options.TryReadOne(arguments, options.End)) options.End++;
        return options;
    }

    /// <summary>Applies the options to one member.</summary>
    /// <param name="member">A cursor at the member, which has no element if the member is new.</param>
    /// <param name="score">The requested score. Receives the resulting score if <paramref name="isPut"/> is true.</param>
    /// <param name="isPut">Whether the options allow the write.</param>
    /// <param name="isChange">Whether the member is added or its score changes.</param>
    /// <returns>False after writing an error reply, if the resulting score is NaN.</returns>
    public readonly bool TryDecide(ref Execution x, in TreeCursor member, ref double score, out bool isPut, out bool isChange)
    {
        var exists = member.IsFound;
        var old = exists ? SortedSetValue.ScoreOfElement(member) : 0;
        if (exists && Increments) score += old;
        isChange = false;
        isPut = exists ? !_onlyNew && !(_onlyGreater && score <= old) && !(_onlyLess && score >= old) : !_onlyOld;
        if (double.IsNaN(score) && isPut)
        {
            x.Reply.Error("ERR resulting score is not a number (NaN)");
            return false;
        }

        isChange = isPut && (!exists || score != old);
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
