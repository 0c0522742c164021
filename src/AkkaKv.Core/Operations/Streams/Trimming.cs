using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Streams;

/// <summary>
/// The options of XADD and XTRIM. To cut a stream exactly costs no more than to cut it about there, so <c>~</c> does the same as <c>=</c>.
/// </summary>
internal struct Trimming
{
    public const string Syntax = "MAXLEN|MINID [=|~] threshold [LIMIT count]";

    /// <summary>Entries that go at once are looked at page by page.</summary>
    private const int EntriesOfLook = 16;
    private const string Both = "ERR syntax error, MAXLEN and MINID options at the same time are not compatible";

    private long? _lengthMax;
    private StreamId? _first;
    private long _limit;
    private bool _isApproximate;
    private References? _references;

    /// <summary>The stream must be there already.</summary>
    public bool NeedsStream { get; private set; }

    /// <summary>True if <see cref="TryTrim"/> may fail, and the stream must then be as it was.</summary>
    public readonly bool MayRefuse => _references == References.Removed;

    /// <summary>What is wrong; null when nothing is.</summary>
    public string? Error { get; private set; }

    /// <summary>The place behind the options.</summary>
    public int End { get; private set; }

    /// <param name="isAdd">For XADD: what is no option is the id of the entry.</param>
    public static Trimming Read(RequestArguments arguments, bool isAdd)
    {
        var trimming = new Trimming { End = 2 };
        var hasLimit = false;
        while (trimming.Error is null && trimming.End < arguments.Count)
        {
            var (at, hasMore) = (trimming.End, trimming.End + 1 < arguments.Count);
            var isLimit = hasMore && arguments.Is(at, "LIMIT"u8);
            hasLimit |= isLimit;
            if (isLimit) trimming.ReadLimit(arguments[at + 1]);
            else if (hasMore && (arguments.Is(at, "MAXLEN"u8) || arguments.Is(at, "MINID"u8))) trimming.ReadThreshold(arguments);
            else if (isAdd && arguments.Is(at, "NOMKSTREAM"u8)) trimming.NeedsStream = true;
            else if (trimming._references is null && ReferenceOption.Read(arguments, at) is { } found) trimming._references = found;
            else if (isAdd) break;
            else trimming.Error = Errors.Syntax;
            trimming.End += isLimit ? 2 : 1;
        }

        var trims = trimming._lengthMax is not null || trimming._first is not null;
        trimming.Error ??= trimming._limit > 0 && !trims
            ? "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy"
            : !isAdd && !trims ? "ERR syntax error, XTRIM must be called with a trimming strategy"
            : hasLimit && !trimming._isApproximate ? "ERR syntax error, LIMIT cannot be used without the special ~ option"
            : null;
        return trimming;
    }

    /// <summary>Takes from a stream what is to go. On false that is too much work, and answered.</summary>
    public readonly bool TryTrim(ref Execution x, ref StreamValue stream, out long removed)
    {
        removed = _lengthMax is { } length ? stream.Count - length : _first is { } first ? stream.CountBefore(first) : 0;
        removed = Math.Max(0, _limit > 0 ? Math.Min(_limit, removed) : removed);
        if (removed == 0) return true;
        if (_references == References.Respected)
        {
            removed = TakeUnneeded(ref x, ref stream, removed);
            return true;
        }

        if (_references == References.Removed && !x.TryChargeElements(ElementReplies.WorkOfLookup * stream.ConsumerCount)) return false;
        x.ChargeElements(removed / EntriesOfLook);
        if (_references == References.Removed)
            stream = x.IsLegacy ? LegacyStreams.RemoveReferences(stream, removed) : RemoveReferences(ref x, stream, removed);
        stream = stream.Trim(removed);
        return true;
    }

    /// <summary>Removes the first entries of a stream from all pending lists. Entries that were deleted earlier stay pending.</summary>
    private static StreamValue RemoveReferences(ref Execution x, StreamValue stream, long count)
    {
        var (first, last) = (stream.FirstId, StreamValue.IdAt(stream.Elements.At(count - 1)));
        var groups = stream.Record.Groups;
        foreach (var group in StreamGroup.In(groups))
        {
            // One range removal is much cheaper than many single ones, and few of the entries in the range have been deleted.
            var rest = (group with { All = groups }).RemovePending(first, last);
            if (rest.TryFindPending(last, out var lastEntry)) rest = rest.Remove(last, lastEntry);
            var place = default(Place);
            foreach (var (id, entry) in group.ListPending(first))
            {
                if (id >= last) break;
                stream.Find(id, ref place);
                x.ChargeElements(place.IsFound ? 1 : ElementReplies.WorkOfLookup);
                if (!place.IsFound) rest = rest.Put(id, entry);
            }

            groups = rest.All;
        }

        return stream.WithGroups(groups);
    }

    /// <summary>Takes away up to so many entries that no group needs any more, of the first ones.</summary>
    private readonly long TakeUnneeded(ref Execution x, ref StreamValue stream, long count)
    {
        var looks = _first is null ? stream.Count : count;
        looks = Math.Min(looks, Limits.DeliveriesMax / (1 + StreamGroup.CountIn(stream.Record.Groups)));
        x.ChargeElements(ElementReplies.WorkOfLookup * looks);
        var removed = 0;
        for (var place = stream.Elements.First; place.IsFound && removed < count && looks-- > 0; place.MoveNext())
        {
            var id = StreamValue.IdAt(place);
            if (stream.IsNeeded(id)) continue;
            stream = stream with { Elements = stream.Find(id).Remove() };
            removed++;
        }

        return removed;
    }

    private void ReadLimit(ReadOnlySpan<byte> text) =>
        Error = !RespNumber.TryParse(text, out _limit) ? Errors.NotAnInteger : _limit < 0 ? "ERR The LIMIT argument must be >= 0." : null;

    /// <summary>Reads MAXLEN or MINID up to the last argument that belongs to it.</summary>
    private void ReadThreshold(RequestArguments arguments)
    {
        var isLength = arguments.Is(End++, "MAXLEN"u8);
        if (_lengthMax is not null || _first is not null) Error = Both;
        _isApproximate = End + 1 < arguments.Count && arguments.Is(End, "~"u8);
        if (_isApproximate || (End + 1 < arguments.Count && arguments.Is(End, "="u8))) End++;
        if (isLength)
        {
            if (!RespNumber.TryParse(arguments[End], out var length)) Error ??= Errors.NotAnInteger;
            else if (length < 0) Error ??= "ERR The MAXLEN argument must be >= 0.";
            _lengthMax = length;
        }
        else
        {
            if (!StreamId.TryParse(arguments[End], 0, out var first)) Error ??= Ids.Invalid;
            _first = first;
        }
    }
}
