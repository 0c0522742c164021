using System.Globalization;

namespace AkkaKv.Lua;

/// <summary>Implements <c>string.format</c>: the conversions of C's printf, with widths and precisions of at most two digits.</summary>
internal static class StringFormat
{
    /// <summary>The buffer size for the longest number at the highest precision.</summary>
    private const int NumberLengthMax = 512;

    /// <summary>The surcharge for each conversion. That of an integer allocates several strings.</summary>
    private const int ConversionSteps = 20;

    /// <summary>The flags, width and precision between % and the conversion character.</summary>
    private ref struct Specification
    {
        public bool IsLeftAligned;
        public bool HasSign;
        public bool HasSpace;
        public bool IsAlternate;
        public bool IsZeroPadded;
        public int Width;
        public int? Precision;
    }

    public static void Format(ref LuaCall call)
    {
        var format = call.String(0).Span;
        var text = new ByteBuilder(call.Meter);
        var argument = 0;
        while (format.IndexOf((byte)'%') is >= 0 and var percent)
        {
            text.Add(format[..percent]);
            format = format[(percent + 1)..];
            if (!format.IsEmpty && format[0] == '%')
            {
                text.Add((byte)'%');
                format = format[1..];
                continue;
            }

            var specification = Read(ref format);
            var conversion = format.IsEmpty ? '\0' : (char)format[0];
            format = format.IsEmpty ? format : format[1..];
            Convert(ref call, ref text, conversion, specification, ++argument);
        }

        text.Add(format);
        call.Return(text.ToLuaString());
    }

    private static Specification Read(ref ReadOnlySpan<byte> format)
    {
        var specification = new Specification();
        var flags = format.IndexOfAnyExcept("-+ #0"u8) is >= 0 and var end ? end : format.Length;
        if (flags > 5) throw new LuaException("invalid format (repeated flags)");
        foreach (var flag in format[..flags])
        {
            specification.IsLeftAligned |= flag == '-';
            specification.HasSign |= flag == '+';
            specification.HasSpace |= flag == ' ';
            specification.IsAlternate |= flag == '#';
            specification.IsZeroPadded |= flag == '0';
        }

        format = format[flags..];
        specification.Width = ReadNumber(ref format);
        if (!format.IsEmpty && format[0] == '.')
        {
            format = format[1..];
            specification.Precision = ReadNumber(ref format);
        }

        return specification;
    }

    private static int ReadNumber(ref ReadOnlySpan<byte> format)
    {
        var (number, digits) = (0, 0);
        for (; !format.IsEmpty && char.IsAsciiDigit((char)format[0]); digits++, format = format[1..])
            number = unchecked((number * 10) + format[0] - '0');
        return digits <= 2 ? number : throw new LuaException("invalid format (width or precision too long)");
    }

    private static void Convert(ref LuaCall call, ref ByteBuilder text, char conversion, in Specification specification, int argument)
    {
        Span<byte> digits = stackalloc byte[NumberLengthMax];
        call.Meter.Surcharge(ConversionSteps);
        switch (conversion)
        {
            case 'c':
                Pad(ref text, [(byte)call.Integer(argument)], specification);
                break;
            case 'd' or 'i':
                AddInteger(ref text, ToInteger(call.Number(argument)), specification);
                break;
            case 'u' or 'o' or 'x' or 'X':
                AddUnsigned(ref text, (ulong)ToInteger(call.Number(argument)), conversion, specification);
                break;
            case 'e' or 'E' or 'f' or 'g' or 'G':
                call.Work(FormattingSteps(call.Number(argument), specification.Precision ?? 0));
                AddFloat(ref text, call.Number(argument), conversion, specification, digits);
                break;
            case 'q':
                AddQuoted(ref text, call.String(argument).Span);
                break;
            case 's':
                var part = call.String(argument).Span;
                if (specification.Precision is { } max && max < part.Length) part = part[..max];
                Pad(ref text, part, specification);
                break;
            default:
                throw new LuaException($"invalid option '%{conversion}' to 'format'");
        }
    }

    /// <summary>
    /// Returns the cost of formatting a number. High precision and very large or small numbers need slow, digit-by-digit arithmetic.
    /// </summary>
    private static int FormattingSteps(double number, int precision) =>
        NumberText.Steps + (20 * precision) + (5 * Math.Abs(double.IsNormal(number) ? Math.ILogB(number) : 0));

    /// <summary>
    /// Converts a number to an integer. In C, the result beyond 64 bits depends on the CPU; this always gives the x86 result.
    /// </summary>
    private static long ToInteger(double number) => Math.Abs(number) < 9223372036854775808.0 ? (long)number : long.MinValue;

    private static void AddInteger(ref ByteBuilder text, long number, in Specification specification)
    {
        var digits = UInt128.CreateChecked(Int128.Abs(number)).ToString(CultureInfo.InvariantCulture);
        var sign = number < 0 ? "-" : specification.HasSign ? "+" : specification.HasSpace ? " " : "";
        AddNumber(ref text, sign, digits, specification);
    }

    private static void AddUnsigned(ref ByteBuilder text, ulong number, char conversion, in Specification specification)
    {
        var digits = conversion switch
        {
            'x' => number.ToString("x", CultureInfo.InvariantCulture),
            'X' => number.ToString("X", CultureInfo.InvariantCulture),
            'o' => ToOctal(number),
            _ => number.ToString(CultureInfo.InvariantCulture),
        };
        var prefix = !specification.IsAlternate || number == 0 ? "" : conversion switch { 'x' => "0x", 'X' => "0X", 'o' => "0", _ => "" };
        AddNumber(ref text, prefix, digits, specification);
    }

    private static string ToOctal(ulong number)
    {
        var digits = "";
        do digits = (char)('0' + (number & 7)) + digits;
        while ((number >>= 3) != 0);
        return digits;
    }

    /// <summary>Appends the digits of an integer. A precision is the minimum number of digits and disables zero padding.</summary>
    private static void AddNumber(ref ByteBuilder text, string prefix, string digits, in Specification specification)
    {
        if (specification.Precision is { } min)
        {
            digits = min == 0 && digits == "0" ? "" : digits.PadLeft(min, '0');
        }
        else if (specification is { IsZeroPadded: true, IsLeftAligned: false })
        {
            digits = digits.PadLeft(specification.Width - prefix.Length, '0');
        }

        Pad(ref text, System.Text.Encoding.ASCII.GetBytes(prefix + digits), specification);
    }

    private static void AddFloat(ref ByteBuilder text, double number, char conversion, in Specification specification, Span<byte> digits)
    {
        var positiveSign = specification.HasSign ? "+"u8 : specification.HasSpace ? " "u8 : ""u8;
        var sign = double.IsNegative(number) || double.IsNaN(number) ? "-"u8 : positiveSign;
        sign.CopyTo(digits);
        var body = digits[sign.Length..];
        var magnitude = Math.Abs(number);
        var precision = specification.Precision ?? 6;
        int length;
        if (!double.IsFinite(number))
        {
            var name = double.IsNaN(number) ? "nan"u8 : "inf"u8;
            name.CopyTo(body);
            length = name.Length;
        }
        else
        {
            length = (conversion | 0x20) switch
            {
                'e' => NumberText.WriteExponential(magnitude, precision, body),
                'f' => NumberText.WriteFixed(magnitude, precision, body),
                _ => NumberText.WriteGeneral(magnitude, precision, specification.IsAlternate, body),
            };
            var missing = specification is { IsZeroPadded: true, IsLeftAligned: false } ? specification.Width - sign.Length - length : 0;
            if (missing > 0)
            {
                body[..length].CopyTo(body[missing..]);
                body[..missing].Fill((byte)'0');
                length += missing;
            }
        }

        digits = digits[..(sign.Length + length)];
        if (char.IsAsciiLetterUpper(conversion)) System.Text.Ascii.ToUpperInPlace(digits, out _);
        Pad(ref text, digits, specification);
    }

    private static void Pad(ref ByteBuilder text, ReadOnlySpan<byte> part, in Specification specification)
    {
        var missing = Math.Max(0, specification.Width - part.Length);
        if (!specification.IsLeftAligned) text.Extend(missing).Fill((byte)' ');
        text.Add(part);
        if (specification.IsLeftAligned) text.Extend(missing).Fill((byte)' ');
    }

    /// <summary>Appends a quoted string that Lua reads back as the same string.</summary>
    private static void AddQuoted(ref ByteBuilder text, ReadOnlySpan<byte> part)
    {
        text.Add((byte)'"');
        foreach (var value in part)
        {
            if (value is (byte)'"' or (byte)'\\' or (byte)'\n') text.Add((byte)'\\');
            if (value == '\r') text.Add("\\r"u8);
            else if (value == 0) text.Add("\\000"u8);
            else text.Add(value);
        }

        text.Add((byte)'"');
    }
}
