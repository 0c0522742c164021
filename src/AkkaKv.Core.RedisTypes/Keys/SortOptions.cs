using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Keys;

/// <summary>The options of SORT and SORT_RO.</summary>
internal struct SortOptions
{
    private long _offset;
    private long _count;
    private bool _hasNoSort;

    /// <summary>The argument index of the BY pattern, or 0 without BY.</summary>
    public int By { get; private set; }

    /// <summary>The argument indexes of the GET patterns.</summary>
    public List<int> Gets { get; private set; }

    /// <summary>The argument index of the destination key, or 0 without STORE.</summary>
    public int Store { get; private set; }

    public bool IsReversed { get; private set; }

    /// <summary>True for ALPHA: elements are compared as bytes instead of numbers.</summary>
    public bool IsAlpha { get; private set; }

    public string? Error { get; private set; }

    /// <summary>False if the BY pattern has no <c>*</c>. The collection's own order then applies.</summary>
    public bool Sorts { get; private set; }

    /// <summary>True if a pattern reads keys whose names depend on the elements.</summary>
    public bool ReadsOtherKeys { get; private set; }

    /// <summary>
    /// Applies Redis's rules for a BY pattern without <c>*</c>, from feature level 6. It disables sorting even before another BY. A set has
    /// no order of its own, so it is sorted alphabetically if the result is kept.
    /// </summary>
    /// <param name="isKeptSet">True for a set whose result is stored or returned to a script.</param>
    public readonly SortOptions WithNoSortRules(bool isKeptSet) =>
        _hasNoSort ? this with { Sorts = isKeptSet, IsAlpha = true, By = 0 } : this;

    public static SortOptions Read(RequestArguments arguments, bool mayStore)
    {
        var options = new SortOptions { _count = -1, Gets = [], Sorts = true };
        for (var i = 2; i < arguments.Count && options.Error is null; i++) options.ReadOne(arguments, ref i, mayStore);
        return options;
    }

    /// <summary>Returns the range that LIMIT selects from <paramref name="size"/> sorted elements.</summary>
    public readonly (int Start, int End) Limit(int size)
    {
        var start = Math.Clamp(_offset, 0, size);
        return ((int)start, (int)(_count < 0 ? size : Math.Min(size, start + Math.Min(_count, size))));
    }

    private void ReadOne(RequestArguments arguments, ref int i, bool mayStore)
    {
        var left = arguments.Count - i - 1;
        if (arguments.Is(i, "ASC"u8) || arguments.Is(i, "DESC"u8))
        {
            IsReversed = arguments.Is(i, "DESC"u8);
        }
        else if (arguments.Is(i, "ALPHA"u8))
        {
            IsAlpha = true;
        }
        else if (arguments.Is(i, "LIMIT"u8) && left >= 2)
        {
            var isValid = RespNumber.TryParse(arguments[i + 1], out _offset) & RespNumber.TryParse(arguments[i + 2], out _count);
            if (!isValid) Error = Errors.NotAnInteger;
            i += 2;
        }
        else if (arguments.Is(i, "BY"u8) && left >= 1)
        {
            By = ++i;
            Sorts = SortPattern.HasStar(arguments[i]);
            ReadsOtherKeys |= Sorts;
            _hasNoSort |= !Sorts;
        }
        else if (arguments.Is(i, "GET"u8) && left >= 1)
        {
            Gets.Add(++i);
            ReadsOtherKeys |= SortPattern.HasStar(arguments[i]);
        }
        else if (mayStore && arguments.Is(i, "STORE"u8) && left >= 1)
        {
            Store = ++i;
        }
        else
        {
            Error = Errors.Syntax;
        }
    }
}
