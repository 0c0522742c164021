using System.Text;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search.Expressions;

/// <summary>Reads a time like <c>strptime</c> in the POSIX locale. Text after the end of the format is ignored.</summary>
internal ref struct TimeParser(ReadOnlySpan<byte> text)
{
    private const int TimestampDigitsMax = 12;

    private ReadOnlySpan<byte> _rest = text;
    private bool _hasFailed;

    // As in C, what the format leaves out is that of day 0 of January 1900.
    private long _year = 1900;
    private long _month = 1;
    private long _day;
    private long _hour;
    private long _minute;
    private long _second;
    private long _zoneSeconds;
    private bool _isAfternoon;
    private bool _hasTwelveHours;

    /// <summary>Returns the Unix time; null if the text does not have the format.</summary>
    public static long? Parse(ReadOnlySpan<byte> text, ReadOnlySpan<byte> format)
    {
        var parser = new TimeParser(text);
        parser.Read(format);
        return parser._hasFailed ? null : parser.ToSeconds();
    }

    private readonly long ToSeconds()
    {
        var hour = _hasTwelveHours ? (_hour % 12) + (_isAfternoon ? 12 : 0) : _hour;
        var day = UnixTime.StartOf((int)_year, (int)_month) + ((_day - 1) * UnixTime.SecondsPerDay);
        return day + (3600 * hour) + (60 * _minute) + _second - _zoneSeconds;
    }

    private void Read(ReadOnlySpan<byte> format)
    {
        for (var i = 0; i < format.Length && !_hasFailed; i++)
        {
            var isConversion = format[i] == '%' && i + 1 < format.Length && format[++i] != '%';
            if (FloatText.Whitespace.Contains(format[i])) _rest = _rest.TrimStart(FloatText.Whitespace);
            else if (!isConversion) _hasFailed = !TryTake(format[i]);
            else if (TimeFormat.Expand((char)format[i]) is { IsEmpty: false } expanded) Read(expanded);
            else Convert((char)format[i]);
        }
    }

    private void Convert(char conversion)
    {
        if (conversion is 'a' or 'A') TakeName(TimeFormat.Days);
        else if (conversion is 'b' or 'B') _month = 1 + TakeName(TimeFormat.Months);
        else if (conversion is 'd' or 'e') _day = TakeNumber(2, 1, 31);
        else if (conversion == 'H') (_hour, _hasTwelveHours) = (TakeNumber(2, 0, 23), false);
        else if (conversion == 'I') (_hour, _hasTwelveHours) = (TakeNumber(2, 1, 12), true);
        else if (conversion == 'j') (_month, _day) = (1, TakeNumber(3, 1, 366));
        else if (conversion == 'm') _month = TakeNumber(2, 1, 12);
        else if (conversion == 'M') _minute = TakeNumber(2, 0, 59);
        else if (conversion == 'p') _isAfternoon = TakeName(["AM", "PM"]) == 1;
        else if (conversion == 's') (_year, _month, _day, _second) = (1970, 1, 1, TakeNumber(TimestampDigitsMax, 0, long.MaxValue));
        else if (conversion == 'S') _second = TakeNumber(2, 0, 61);
        else if (conversion == 'y') _year = 1969 + ((TakeNumber(2, 0, 99) + 31) % 100);
        else if (conversion == 'Y') _year = TakeNumber(4, 1, 9999);
        else if (conversion == 'z') _zoneSeconds = TryTake((byte)'Z') ? 0 : TakeOffset();
        else if (conversion == 'Z') TakeName(["GMT", "UTC"]);
        else _hasFailed = true;
    }

    private bool TryTake(byte expected)
    {
        if (!_rest.StartsWith(expected)) return false;
        _rest = _rest[1..];
        return true;
    }

    private long TakeNumber(int digitsMax, long min, long max)
    {
        var (number, digits) = (0L, 0);
        _rest = _rest.TrimStart((byte)' ');
        while (digits < digitsMax && _rest is [>= (byte)'0' and <= (byte)'9', ..])
        {
            number = (10 * number) + _rest[0] - '0';
            digits++;
            _rest = _rest[1..];
        }

        _hasFailed |= digits == 0 || number < min || number > max;
        return number;
    }

    /// <summary>Takes a name or its abbreviation, and returns its index.</summary>
    private int TakeName(scoped ReadOnlySpan<string> names)
    {
        for (var i = 0; i < 2 * names.Length; i++)
        {
            var name = names[i / 2].AsSpan();
            if (i % 2 == 1) name = name[..Math.Min(name.Length, TimeFormat.AbbreviationLength)];
            if (_rest.Length < name.Length || !Ascii.EqualsIgnoreCase(_rest[..name.Length], name)) continue;
            _rest = _rest[name.Length..];
            return i / 2;
        }

        _hasFailed = true;
        return 0;
    }

    /// <summary>Takes <c>+hh</c>, <c>+hhmm</c> or <c>+hh:mm</c>.</summary>
    private long TakeOffset()
    {
        var sign = TakeName(["+", "-"]) == 0 ? 1 : -1;
        var hours = TakeNumber(2, 0, 23);
        var hasMinutes = TryTake((byte)':') || _rest is [>= (byte)'0' and <= (byte)'9', ..];
        return sign * ((3600 * hours) + (hasMinutes ? 60 * TakeNumber(2, 0, 59) : 0));
    }
}
