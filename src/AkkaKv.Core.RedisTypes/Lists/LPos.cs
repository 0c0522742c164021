using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Lists;

/// <summary>
/// RANK n starts at the nth match, counted from the tail if n is negative. COUNT sets the number of matches to return; 0 means all.
/// </summary>
internal sealed class LPos() : Operation(
    286, "list", "LPOS key element [RANK rank] [COUNT count] [MAXLEN len]", "Returns the indexes of matching elements in a list.",
    CommandFlags.ReadOnly, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) => LPosOptions.Read(arguments).Error;

    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<ListValue>(x[1], out var list)) return;
        var options = LPosOptions.Read(x.Arguments);
        var isBackward = options.Rank < 0;
        var length = options.Length == 0 ? list.Count : Math.Min(options.Length, list.Count);
        var start = isBackward ? list.Count - length : 0;
        var search = new ListSearch(list.Between(start, start + length), x[2], isBackward);
        var indexes = new List<long>();
        var (left, count) = (Math.Abs(options.Rank), options.Count ?? 1);
        while ((count == 0 || indexes.Count < count) && search.MoveNext(ref x))
        {
            if (--left <= 0 && !x.Budget.TryAdd(indexes, start + search.Index)) return;
        }

        if (options.Count is not null)
        {
            x.Reply.Array(indexes.Count);
            for (var i = 0; i < indexes.Count && !x.Reply.IsTooLong; i++) x.Reply.Integer(indexes[i]);
        }
        else if (indexes.Count > 0)
        {
            x.Reply.Integer(indexes[0]);
        }
        else
        {
            x.Reply.Null();
        }
    }

    private struct LPosOptions
    {
        public long Rank;
        public long? Count;

        /// <summary>MAXLEN: the number of elements to compare; 0 means all.</summary>
        public long Length;
        public string? Error;

        public static LPosOptions Read(RequestArguments arguments)
        {
            var options = new LPosOptions { Rank = 1 };
            for (var i = 3; i < arguments.Count && options.Error is null; i += 2) options.ReadOne(arguments, i);
            return options;
        }

        private void ReadOne(RequestArguments arguments, int i)
        {
            var number = 0L;
            var isNumber = i + 1 < arguments.Count && RespNumber.TryParse(arguments[i + 1], out number);
            if (i + 1 == arguments.Count)
            {
                Error = Errors.Syntax;
            }
            else if (arguments.Is(i, "RANK"u8))
            {
                Rank = number;
                Error = !isNumber ? Errors.NotAnInteger
                    : number == long.MinValue ? Errors.OutOfSymmetricRange
                    : number != 0 ? null
                    : "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... "
                        + "or use negative to start from the end of the list";
            }
            else if (arguments.Is(i, "COUNT"u8))
            {
                Count = number;
                if (!isNumber || number < 0) Error = "ERR COUNT can't be negative";
            }
            else if (arguments.Is(i, "MAXLEN"u8))
            {
                Length = number;
                if (!isNumber || number < 0) Error = "ERR MAXLEN can't be negative";
            }
            else
            {
                Error = Errors.Syntax;
            }
        }
    }
}

/// <summary>Scans a list from one end for elements equal to a given one.</summary>
/// <param name="workMax">The work, in elements, after which the search stops.</param>
internal ref struct ListSearch(ListValue list, ReadOnlySpan<byte> element, bool isBackward, long workMax = long.MaxValue)
{
    private readonly ReadOnlySpan<byte> _element = element;
    private TreeCursor _next = list.Elements.At(isBackward ? list.Count - 1 : 0);
    private long _nextIndex = isBackward ? list.Count - 1 : 0;
    private long _work;

    /// <summary>The index of the most recent match.</summary>
    public long Index { get; private set; }

    /// <summary>True if the search reached its work limit before the end of the list.</summary>
    public readonly bool IsOverBudget => _next.IsFound && _work >= workMax;

    /// <summary>Advances to the next match. Returns false if there is none.</summary>
    public bool MoveNext(ref Execution x)
    {
        while (_next.IsFound && _work < workMax && !x.Budget.IsExceeded)
        {
            var value = _next.Value;
            var work = 1 + (value.Length == _element.Length ? value.Length / Limits.ElementBytes : 0);
            x.Budget.ChargeElements(work);
            _work += work;
            Index = _nextIndex;
            _nextIndex += isBackward ? -1 : 1;
            if (isBackward) _next.MovePrevious();
            else _next.MoveNext();
            if (value.SequenceEqual(_element)) return true;
        }

        return false;
    }
}
