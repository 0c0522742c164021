using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Lists;

/// <summary>
/// With RANK the first matches are left out, or with a negative one those from the end on are looked at; COUNT asks for several, 0 for all.
/// </summary>
internal sealed class LPos() : Operation(
    286, "list", "LPOS key element [RANK rank] [COUNT count] [MAXLEN len]", "Returns the places where a list has an element.",
    CommandFlags.ReadOnly, KeySpec.One)
{
    public override string? Check(RequestArguments arguments) => Options.Read(arguments).Error;

    internal override void Run(ref Execution x)
    {
        if (!x.TryFind<ListValue>(x[1], out var list)) return;
        var options = Options.Read(x.Arguments);
        var isBackward = options.Rank < 0;
        var length = options.Length == 0 ? list.Count : Math.Min(options.Length, list.Count);
        var start = isBackward ? list.Count - length : 0;
        var search = new Search(list.Between(start, start + length), x[2], isBackward);
        var places = new List<long>();
        var (left, count) = (Math.Abs(options.Rank), options.Count ?? 1);
        while ((count == 0 || places.Count < count) && search.MoveNext(ref x))
        {
            if (--left <= 0) places.Add(start + search.Index);
        }

        if (options.Count is not null)
        {
            x.Reply.Array(places.Count);
            foreach (var cursor in places) x.Reply.Integer(cursor);
        }
        else if (places.Count > 0)
        {
            x.Reply.Integer(places[0]);
        }
        else
        {
            x.Reply.Null();
        }
    }

    private struct Options
    {
        public long Rank;
        public long? Count;

        /// <summary>Elements to compare; 0 for all.</summary>
        public long Length;
        public string? Error;

        public static Options Read(RequestArguments arguments)
        {
            var options = new Options { Rank = 1 };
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

/// <summary>Looks through a list, from one end to the other, for elements that are the same as a given one.</summary>
/// <param name="looksMax">Elements to look at before it gives up.</param>
internal ref struct Search(ListValue list, ReadOnlySpan<byte> element, bool isBackward, long looksMax = long.MaxValue)
{
    private readonly ReadOnlySpan<byte> _element = element;
    private Place _next = list.Elements.At(isBackward ? list.Count - 1 : 0);
    private long _nextIndex = isBackward ? list.Count - 1 : 0;
    private long _looks;

    /// <summary>Where the element stands that was found last.</summary>
    public long Index { get; private set; }

    /// <summary>There are elements at which it did not look, as that would be too much.</summary>
    public readonly bool IsGivenUp => _next.IsFound && _looks >= looksMax;

    /// <summary>Goes on to the next one; false when there is none.</summary>
    public bool MoveNext(ref Execution x)
    {
        while (_next.IsFound && _looks < looksMax && !x.IsOverBudget)
        {
            var value = _next.Value;
            var looks = 1 + (value.Length == _element.Length ? value.Length / Limits.ElementBytes : 0);
            x.ChargeElements(looks);
            _looks += looks;
            Index = _nextIndex;
            _nextIndex += isBackward ? -1 : 1;
            if (isBackward) _next.MovePrevious();
            else _next.MoveNext();
            if (value.SequenceEqual(_element)) return true;
        }

        return false;
    }
}
