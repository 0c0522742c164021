namespace AkkaKv.Lua;

/// <summary>
/// Matches Lua patterns. Backtracking can visit the same bytes many times, so every attempt is charged. The matcher recurses per pattern
/// item, never per byte of the subject, and to a depth of at most <see cref="DepthMax"/>.
/// </summary>
internal ref struct PatternMatcher(
    ReadOnlySpan<byte> subject, ReadOnlySpan<byte> pattern, Span<PatternMatcher.Capture> captures, Meter meter)
{
    public const int CapturesMax = 32;

    private const int DepthMax = 200;

    /// <summary>The surcharge for trying the rest of the pattern at one offset, besides its items.</summary>
    private const int AttemptSteps = 3;

    /// <summary>The length that marks a capture whose closing parenthesis has not been reached.</summary>
    private const int UnfinishedCapture = -1;

    /// <summary>The length that marks a position capture, written <c>()</c>.</summary>
    private const int PositionCapture = -2;

    private readonly ReadOnlySpan<byte> _subject = subject;
    private readonly ReadOnlySpan<byte> _pattern = pattern;
    private readonly Span<Capture> _captures = captures;
    private readonly bool _hasSurcharge = meter.HasPatternSurcharge;
    private int _depth;

    public struct Capture
    {
        public int Start;
        public int Length;
    }

    public int CaptureCount { get; private set; }

    /// <summary>Matches the whole pattern at one offset of the subject.</summary>
    /// <returns>The end of the match, or -1 if there is none.</returns>
    public int MatchAt(int begin)
    {
        CaptureCount = 0;
        _depth = 0;
        return Match(begin, 0);
    }

    /// <summary>Returns a capture. If the pattern has no captures, index 0 is the whole match.</summary>
    public readonly LuaValue GetCapture(int index, int begin, int end)
    {
        if (index >= CaptureCount)
            return index == 0 ? meter.NewString(_subject[begin..end]) : throw new LuaException("invalid capture index");
        var capture = _captures[index];
        return capture.Length switch
        {
            PositionCapture => capture.Start + 1.0,
            UnfinishedCapture => throw new LuaException("unfinished capture"),
            _ => meter.NewString(_subject.Slice(capture.Start, capture.Length)),
        };
    }

    private int Match(int offset, int item)
    {
        if (++_depth > DepthMax) throw new LuaException("pattern too complex");
        Surcharge(AttemptSteps);
        var end = MatchItems(offset, item);
        _depth--;
        return end;
    }

    private int MatchItems(int offset, int item)
    {
        while (item < _pattern.Length)
        {
            meter.Charge(_hasSurcharge ? 2 : 1);
            switch (_pattern[item])
            {
                case (byte)'(':
                    return Next(item) == ')'
                        ? StartCapture(offset, item + 2, PositionCapture)
                        : StartCapture(offset, item + 1, UnfinishedCapture);
                case (byte)')':
                    return EndCapture(offset, item + 1);
                case (byte)'$' when item + 1 == _pattern.Length:
                    return offset == _subject.Length ? offset : -1;
                case (byte)'%' when Next(item) == 'b':
                    offset = MatchBalanced(offset, item + 2);
                    if (offset < 0) return -1;
                    item += 4;
                    continue;
                case (byte)'%' when Next(item) == 'f':
                    item += 2;
                    if (item >= _pattern.Length || _pattern[item] != '[') throw new LuaException("missing '[' after '%f' in pattern");
                    var setEnd = EndOfClass(item);
                    var before = offset == 0 ? (byte)0 : _subject[offset - 1];
                    var after = offset == _subject.Length ? (byte)0 : _subject[offset];
                    if (IsInSet(before, item, setEnd - 1) || !IsInSet(after, item, setEnd - 1)) return -1;
                    item = setEnd;
                    continue;
                case (byte)'%' when Next(item) is >= '0' and <= '9':
                    offset = MatchBackReference(offset, Next(item) - '1');
                    if (offset < 0) return -1;
                    item += 2;
                    continue;
            }

            var end = EndOfClass(item);
            var isMatch = IsMatch(offset, item, end);
            switch (end < _pattern.Length ? _pattern[end] : 0)
            {
                case '?':
                    if (isMatch && Match(offset + 1, end + 1) is >= 0 and var found) return found;
                    item = end + 1;
                    continue;
                case '+':
                    return isMatch ? MaxExpand(offset + 1, item, end) : -1;
                case '*':
                    return MaxExpand(offset, item, end);
                case '-':
                    return MinExpand(offset, item, end);
            }

            if (!isMatch) return -1;
            offset++;
            item = end;
        }

        return offset;
    }

    /// <summary>The same as <see cref="Meter.ChargePattern"/>, without looking up the prices for each byte.</summary>
    private readonly void Surcharge(int steps)
    {
        if (_hasSurcharge) meter.Charge(steps);
    }

    private readonly int Next(int item) => item + 1 < _pattern.Length ? _pattern[item + 1] : -1;

    private int StartCapture(int offset, int item, int length)
    {
        if (CaptureCount == CapturesMax) throw new LuaException("too many captures");
        _captures[CaptureCount++] = new Capture { Start = offset, Length = length };
        var end = Match(offset, item);
        if (end < 0) CaptureCount--;
        return end;
    }

    private int EndCapture(int offset, int item)
    {
        var last = CaptureCount - 1;
        while (last >= 0 && _captures[last].Length != UnfinishedCapture) last--;
        if (last < 0) throw new LuaException("invalid pattern capture");
        Surcharge((CaptureCount - last) / 4);
        _captures[last].Length = offset - _captures[last].Start;
        var end = Match(offset, item);
        if (end < 0) _captures[last].Length = UnfinishedCapture;
        return end;
    }

    private int MaxExpand(int offset, int item, int end)
    {
        var count = 0;
        while (IsMatch(offset + count, item, end)) count++;
        meter.Charge(count / 4);
        Surcharge(_pattern[item] == '%' ? 2 * count : count);
        for (; count >= 0; count--)
        {
            if (Match(offset + count, end + 1) is >= 0 and var found) return found;
        }

        return -1;
    }

    private int MinExpand(int offset, int item, int end)
    {
        while (true)
        {
            if (Match(offset, end + 1) is >= 0 and var found) return found;
            if (!IsMatch(offset, item, end)) return -1;
            offset++;
        }
    }

    private readonly int MatchBalanced(int offset, int item)
    {
        if (item + 1 >= _pattern.Length) throw new LuaException("unbalanced pattern");
        if (offset >= _subject.Length || _subject[offset] != _pattern[item]) return -1;
        var depth = 1;
        var begin = offset;
        while (++offset < _subject.Length)
        {
            if (_subject[offset] == _pattern[item + 1]) depth--;
            else if (_subject[offset] == _pattern[item]) depth++;
            if (depth == 0) break;
        }

        meter.Charge((offset - begin) / 4);
        Surcharge((offset - begin) / 2);
        return depth == 0 ? offset + 1 : -1;
    }

    private readonly int MatchBackReference(int offset, int index)
    {
        if (index < 0 || index >= CaptureCount || _captures[index].Length == UnfinishedCapture)
        {
            throw new LuaException("invalid capture index");
        }

        var capture = _captures[index];
        if (capture.Length == PositionCapture) return -1;
        meter.ChargeScan(capture.Length);
        Surcharge(2);
        var captured = _subject.Slice(capture.Start, capture.Length);
        return _subject[offset..].StartsWith(captured) ? offset + captured.Length : -1;
    }

    /// <summary>Returns the pattern offset after a character class: a literal, an escape or a set in brackets.</summary>
    private readonly int EndOfClass(int item)
    {
        if (_pattern[item] == '%')
        {
            Surcharge(2);
            return item + 1 < _pattern.Length ? item + 2 : throw new LuaException("malformed pattern (ends with '%')");
        }

        if (_pattern[item] != '[') return item + 1;
        var end = item + 1;
        if (end < _pattern.Length && _pattern[end] == '^') end++;
        do
        {
            if (end >= _pattern.Length) throw new LuaException("malformed pattern (missing ']')");
            end += _pattern[end] == '%' ? 2 : 1;
        }
        while (end >= _pattern.Length || _pattern[end] != ']');
        Surcharge(1 + ((end - item) / 3));
        return end + 1;
    }

    private readonly bool IsMatch(int offset, int item, int end)
    {
        if (offset >= _subject.Length) return false;
        var value = _subject[offset];
        return _pattern[item] switch
        {
            (byte)'.' => true,
            (byte)'%' => IsInClass(value, _pattern[item + 1]),
            (byte)'[' => IsInSet(value, item, end - 1),
            var character => character == value,
        };
    }

    private readonly bool IsInSet(byte value, int item, int last)
    {
        var isIn = true;
        if (_pattern[item + 1] == '^') (isIn, item) = (false, item + 1);
        meter.Charge((last - item) / 8);
        Surcharge(1 + ((last - item) / 2));
        while (++item < last)
        {
            if (_pattern[item] == '%')
            {
                if (IsInClass(value, _pattern[++item])) return isIn;
            }
            else if (_pattern[item + 1] == '-' && item + 2 < last)
            {
                if (_pattern[item] <= value && value <= _pattern[item + 2]) return isIn;
                item += 2;
            }
            else if (_pattern[item] == value)
            {
                return isIn;
            }
        }

        return !isIn;
    }

    /// <summary>
    /// Tests a byte against a class such as %a. An upper-case class is the complement, and any other character matches itself.
    /// </summary>
    private static bool IsInClass(byte value, byte name)
    {
        var character = (char)value;
        bool? isIn = (name | 0x20) switch
        {
            'a' => char.IsAsciiLetter(character),
            'c' => value is < 32 or 127,
            'd' => char.IsAsciiDigit(character),
            'l' => char.IsAsciiLetterLower(character),
            'p' => value is > 32 and < 127 && !char.IsAsciiLetterOrDigit(character),
            's' => value is 32 or (>= 9 and <= 13),
            'u' => char.IsAsciiLetterUpper(character),
            'w' => char.IsAsciiLetterOrDigit(character),
            'x' => char.IsAsciiHexDigit(character),
            'z' => value == 0,
            _ => null,
        };
        if (!char.IsAsciiLetter((char)name) || isIn is not { } found) return name == value;
        return found == char.IsAsciiLetterLower((char)name);
    }
}
