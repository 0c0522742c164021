using AkkaKv.Core.Operations;
using AkkaKv.Core.RedisTypes.Legacy;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// The options of XADD and XTRIM. Exact trimming costs no more than approximate trimming, so <c>~</c> behaves like <c>=</c>.
/// </summary>
internal struct TrimOptions
{
    public const string Syntax = "MAXLEN|MINID [=|~] threshold [LIMIT count]";

    /// <summary>The number of trimmed entries that cost one element, because trimming removes whole pages.</summary>
    private const int EntriesPerElement = 16;

    /// <summary>The cost of adding or removing a single entry, in elements.</summary>
    private const int WorkOfChange = 64;
    private const string ConflictingStrategies = "ERR syntax error, MAXLEN and MINID options at the same time are not compatible";

    private long? _lengthMax;
    private StreamId? _first;
    private long _limit;
    private bool _isApproximate;
    private ReferencePolicy? _references;

    /// <summary>True for NOMKSTREAM: the stream must already exist.</summary>
    public bool NeedsStream { get; private set; }

    /// <summary>True if <see cref="TryTrim"/> may fail. The stream must then not be modified in place beforehand.</summary>
    public readonly bool MayFail => _references is ReferencePolicy.Delete or ReferencePolicy.Acked;

    /// <summary>The error reply, or null if the options are valid.</summary>
    public string? Error { get; private set; }

    /// <summary>The index of the first argument after the options.</summary>
    public int End { get; private set; }

    /// <summary>Parses the options.</summary>
    /// <param name="isAdd">True for XADD, where the first argument that is not an option is the entry id.</param>
    public static TrimOptions Read(RequestArguments arguments, bool isAdd)
    {
        var options = new TrimOptions { End = 2 };
        var hasLimit = false;
        while (options.Error is null && options.End < arguments.Count)
        {
            var (at, hasMore) = (options.End, options.End + 1 < arguments.Count);
            var isLimit = hasMore && arguments.Is(at, "LIMIT"u8);
            hasLimit |= isLimit;
            if (isLimit) options.ReadLimit(arguments[at + 1]);
            else if (hasMore && (arguments.Is(at, "MAXLEN"u8) || arguments.Is(at, "MINID"u8))) options.ReadThreshold(arguments);
            else if (isAdd && arguments.Is(at, "NOMKSTREAM"u8)) options.NeedsStream = true;
            else if (options._references is null && ReferenceOption.Read(arguments, at) is { } found) options._references = found;
            else if (isAdd) break;
            else options.Error = Errors.Syntax;
            options.End += isLimit ? 2 : 1;
        }

        var trims = options._lengthMax is not null || options._first is not null;
        options.Error ??= options._limit > 0 && !trims
            ? "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy"
            : !isAdd && !trims ? "ERR syntax error, XTRIM must be called with a trimming strategy"
            : hasLimit && !options._isApproximate ? "ERR syntax error, LIMIT cannot be used without the special ~ option"
            : null;
        return options;
    }

    /// <summary>Trims the stream. Returns false if that exceeds the command's budget.</summary>
    public readonly bool TryTrim(ref Execution x, ref StreamValue stream, out long removed)
    {
        removed = _lengthMax is { } length ? stream.Count - length : _first is { } first ? stream.CountBefore(first) : 0;
        removed = Math.Max(0, _limit > 0 ? Math.Min(_limit, removed) : removed);
        if (removed == 0) return true;
        if (_references == ReferencePolicy.Acked)
        {
            removed = x.Features.HasCorrectedCommands
                ? RemoveUnreferenced(ref x, ref stream, removed)
                : LegacyStreams.RemoveUnreferenced(ref x, ref stream, removed, scansMax: _first is null ? stream.Count : removed);
            return !x.Budget.IsRefused;
        }

        if (_references == ReferencePolicy.Delete && !x.Budget.TryChargeElements(ElementReplies.WorkOfLookup * stream.ConsumerCount))
            return false;
        x.Budget.ChargeElements(removed / EntriesPerElement);
        if (_references == ReferencePolicy.Delete)
        {
            stream = x.Features.HasCorrectedCommands
                ? RemoveReferences(ref x, stream, removed)
                : LegacyStreams.RemoveReferences(stream, removed);
        }

        stream = stream.Trim(removed);
        return !x.Budget.IsRefused;
    }

    /// <summary>Removes the first entries of a stream from all pending lists. Entries that were deleted earlier stay pending.</summary>
    private static StreamValue RemoveReferences(ref Execution x, StreamValue stream, long count)
    {
        var (first, last) = (stream.FirstId, StreamValue.IdAt(stream.Elements.At(count - 1)));
        var (groups, work) = (stream.Metadata.Groups, 0L);
        foreach (var group in StreamGroup.In(groups))
        {
            // One range removal is much cheaper than many single ones, and few of the entries in the range have been deleted.
            var remaining = (group with { All = groups }).RemovePending(first, last);
            if (remaining.TryFindPending(last, out var lastEntry)) remaining = remaining.Remove(last, lastEntry);
            var cursor = default(TreeCursor);
            foreach (var (id, entry) in group.ListPending(first))
            {
                if (id >= last) break;
                stream.Find(id, ref cursor);
                work += cursor.IsFound ? 1 : WorkOfChange;
                if (!x.Budget.TryAdmit(work, memoryBytes: 0)) return stream;
                if (!cursor.IsFound) remaining = remaining.Put(id, entry);
            }

            groups = remaining.All;
        }

        x.Budget.ChargeElements(work);
        return stream.WithGroups(groups);
    }

    /// <summary>
    /// Removes up to <paramref name="count"/> of the oldest entries that no group references. With <c>~</c> it stops at the end of its
    /// budget, and is never refused.
    /// </summary>
    private readonly long RemoveUnreferenced(ref Execution x, ref StreamValue stream, long count)
    {
        // A group references every entry that it has not read yet.
        var (scans, workOfScan) = (_first is null ? stream.Count : count, 1L);
        foreach (var group in StreamGroup.In(stream.Metadata.Groups))
        {
            scans = Math.Min(scans, stream.Count - stream.CountAfter(group.Last));
            workOfScan += ElementReplies.WorkOfLookup;
        }

        var removed = 0L;
        var work = workOfScan;
        var copiedBytes = 0L;
        var followsKept = false;
        for (var cursor = stream.Elements.First; removed < count && scans-- > 0; cursor.MoveNext())
        {
            if (_isApproximate ? work > x.Budget.Scaled(Limits.CommandElementsMax) : !x.Budget.TryAdmit(work, memoryBytes: 0)) break;
            var id = StreamValue.IdAt(cursor);
            work += workOfScan;
            var wasKept = followsKept;
            if (followsKept = stream.IsNeeded(id)) continue;

            // A page with entries that stay is copied.
            if (wasKept) copiedBytes = Math.Min(copiedBytes + Limits.ElementWriteBytes, stream.Elements.Bytes);
            if (_isApproximate ? copiedBytes > x.Budget.HeapLeft / 2 : !x.Budget.TryFit(copiedBytes)) break;
            stream = stream with { Elements = stream.Find(id).Remove() };
            work += WorkOfChange;
            removed++;
        }

        x.Budget.ChargeElements(work);
        if (x.Features.ChargesTemporaryMemory) x.Log.Databases.UndoLog.Reserve(copiedBytes);
        return removed;
    }

    private void ReadLimit(ReadOnlySpan<byte> text) =>
        Error = !RespNumber.TryParse(text, out _limit) ? Errors.NotAnInteger : _limit < 0 ? "ERR The LIMIT argument must be >= 0." : null;

    /// <summary>Parses MAXLEN or MINID and leaves <see cref="End"/> at its last argument.</summary>
    private void ReadThreshold(RequestArguments arguments)
    {
        var isLength = arguments.Is(End++, "MAXLEN"u8);
        if (_lengthMax is not null || _first is not null) Error = ConflictingStrategies;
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
            if (!StreamId.TryParse(arguments[End], 0, out var first)) Error ??= StreamIdArguments.Invalid;
            _first = first;
        }
    }
}
