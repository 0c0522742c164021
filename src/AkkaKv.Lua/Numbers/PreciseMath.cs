using System.Numerics;

namespace AkkaKv.Lua;

/// <summary>
/// Deterministic versions of the functions that .NET delegates to the C library. Math.Pow, Exp, Log, Sin and the like can differ in the
/// last bit between Linux and Windows, between x86 and ARM, and between glibc versions. These are computed in double-double precision and
/// then rounded, so they are identical everywhere and almost always correctly rounded. Math.Sqrt, Floor, Ceiling, ScaleB and the remainder
/// are exact by definition and are used directly.
/// </summary>
internal static class PreciseMath
{
    /// <summary>The cost in steps of one function call, which takes about half a microsecond.</summary>
    public const int Steps = 100;

    /// <summary>The cost in steps when the argument is at least <see cref="Large"/>, which needs the slow range reduction.</summary>
    public const int LargeArgumentSteps = 2000;

    public const double Large = 1 << 20;

    /// <summary>Integer exponents up to this value are computed by repeated multiplication.</summary>
    private const int SmallExponent = 64;

    private static readonly DoubleDouble Ln2 = new(0.6931471805599453, 2.3190468138462996e-17);
    private static readonly DoubleDouble Ln10 = new(2.302585092994046, -2.1707562233822494e-16);
    private static readonly DoubleDouble HalfPi = new(1.5707963267948966, 6.123233995736766e-17);
    private const double HalfPiTail = -1.4973849048591698e-33;

    /// <summary>The series coefficients 1/n.</summary>
    private static readonly DoubleDouble[] Inverses =
        [0, .. Enumerable.Range(1, 50).Select(static n => new DoubleDouble(1) / new DoubleDouble(n))];

    /// <summary>The series coefficients 1/n!.</summary>
    private static readonly DoubleDouble[] InverseFactorials = ComputeInverseFactorials();

    /// <summary>Pi/2 in fixed point with 1200 fractional bits, enough to reduce the largest double.</summary>
    private static readonly BigInteger HalfPiFixedPoint = ComputeHalfPi();

    public static double Exp(double x)
    {
        if (double.IsNaN(x) || x > 710) return x + double.PositiveInfinity;
        if (x < -746) return 0;
        var (mantissa, exponent) = ExpOf(x);
        return Math.ScaleB(mantissa.Value, exponent);
    }

    public static double Log(double x) => x > 0 && double.IsFinite(x) ? LogOf(x).Value : LogOfSpecial(x);

    public static double Log10(double x) => x > 0 && double.IsFinite(x) ? (LogOf(x) / Ln10).Value : LogOfSpecial(x);

    /// <summary>Returns x to the power of y, with the special cases of C's pow.</summary>
    public static double Power(double x, double y)
    {
        if (y == 0 || x == 1) return 1;
        if (double.IsNaN(x) || double.IsNaN(y)) return double.NaN;
        if (y == 1) return x;
        if (y == 2) return x * x;
        var isInteger = Math.Floor(y) == y;
        var isOdd = isInteger && Math.Abs(y) < 1L << 53 && ((long)y & 1) != 0;
        var magnitude = Math.Abs(x);
        if (double.IsInfinity(y))
            return magnitude == 1 ? 1 : magnitude > 1 == y > 0 ? double.PositiveInfinity : 0;
        if (x == 0 || double.IsInfinity(x))
        {
            var result = x == 0 == y > 0 ? 0 : double.PositiveInfinity;
            return isOdd && double.IsNegative(x) ? -result : result;
        }

        if (x < 0 && !isInteger) return double.NaN;
        var power = isInteger && Math.Abs(y) <= SmallExponent ? IntegerPower(magnitude, (int)Math.Abs(y)) : double.NaN;
        if (y < 0 && double.IsNormal(power)) power = (1 / IntegerPowerExtended(magnitude, (int)-y)).Value;
        if (!double.IsNormal(power)) power = PowerOf(magnitude, y);
        return x < 0 && isOdd ? -power : power;
    }

    public static double Sin(double x) => double.IsFinite(x) ? SinCos(x).Sin.Value : double.NaN;

    public static double Cos(double x) => double.IsFinite(x) ? SinCos(x).Cos.Value : double.NaN;

    public static double Tan(double x)
    {
        if (!double.IsFinite(x)) return double.NaN;
        var (sin, cos) = SinCos(x);
        return sin.High == 0 ? x : (sin / cos).Value;
    }

    public static double Atan2(double y, double x)
    {
        if (double.IsNaN(x) || double.IsNaN(y)) return double.NaN;
        if (y == 0) return double.IsNegative(x) ? Math.CopySign(HalfPi.High * 2, y) : y;
        if (double.IsInfinity(x) || double.IsInfinity(y))
        {
            var quadrants = !double.IsInfinity(x) ? 1 : (x > 0 ? 0 : 2) + (!double.IsInfinity(y) ? 0 : x > 0 ? 0.5 : -0.5);
            return Math.CopySign((HalfPi * quadrants).Value, y);
        }

        // Scaling both arguments leaves the angle unchanged and prevents overflow and underflow in the products.
        var scale = -Math.ILogB(Math.Max(Math.Abs(x), Math.Abs(y)));
        var (a, b) = (Math.ScaleB(y, scale), Math.ScaleB(x, scale));
        return Math.Abs(a) < 1e-150 ? (x > 0 ? y / x : Math.CopySign(HalfPi.High * 2, y)) : AngleOf(a, b).Value;
    }

    public static double Asin(double x) => Math.Abs(x) <= 1 ? x == 0 ? x : AngleOf(x, UnitComplement(x)).Value : double.NaN;

    public static double Acos(double x) => Math.Abs(x) <= 1 ? x == 1 ? 0 : AngleOf(UnitComplement(x), x).Value : double.NaN;

    public static double Sinh(double x)
    {
        var magnitude = Math.Abs(x);
        if (!(magnitude < 720)) return x * double.PositiveInfinity;
        if (magnitude < 1e-6) return x + (x * x * x / 6);
        var (mantissa, exponent) = ExpOf(magnitude);
        if (magnitude > 40) return Math.CopySign(Math.ScaleB(mantissa.Value, exponent - 1), x);
        var exp = mantissa.Scale(exponent);
        return Math.CopySign((exp - (1 / exp)).Value / 2, x);
    }

    public static double Cosh(double x)
    {
        var magnitude = Math.Abs(x);
        if (!(magnitude < 720)) return magnitude * double.PositiveInfinity;
        var (mantissa, exponent) = ExpOf(magnitude);
        if (magnitude > 40) return Math.ScaleB(mantissa.Value, exponent - 1);
        var exp = mantissa.Scale(exponent);
        return (exp + (1 / exp)).Value / 2;
    }

    public static double Tanh(double x)
    {
        var magnitude = Math.Abs(x);
        if (magnitude < 1e-6 || double.IsNaN(x)) return x - (x * x * x / 3);
        if (magnitude > 22) return Math.CopySign(1, x);
        var (mantissa, exponent) = ExpOf(2 * magnitude);
        var exp = mantissa.Scale(exponent);
        return Math.CopySign(((exp - 1) / (exp + 1)).Value, x);
    }

    private static double LogOfSpecial(double x) =>
        x == 0 ? double.NegativeInfinity : x > 0 ? x : double.NaN;

    private static double IntegerPower(double x, int exponent) => IntegerPowerExtended(x, exponent).Value;

    private static DoubleDouble IntegerPowerExtended(double x, int exponent)
    {
        DoubleDouble result = 1;
        for (DoubleDouble square = x; ; square *= square)
        {
            if ((exponent & 1) != 0) result *= square;
            if ((exponent >>= 1) == 0) return result;
        }
    }

    private static double PowerOf(double x, double y)
    {
        var exponent = LogOf(x) * y;
        if (exponent.High > 710) return double.PositiveInfinity;
        if (exponent.High < -746) return 0;
        var (mantissa, scale) = ExpOf(exponent);
        return Math.ScaleB(mantissa.Value, scale);
    }

    /// <summary>Returns e to the power of x as a mantissa near 1 and a power of two.</summary>
    private static (DoubleDouble Mantissa, int Exponent) ExpOf(DoubleDouble x)
    {
        const int Halvings = 8;
        var exponent = (int)Math.Round(x.High / Ln2.High);
        var reduced = (x - (Ln2 * exponent)).Scale(-Halvings);
        var sum = InverseFactorials[11];
        for (var n = 10; n >= 1; n--) sum = (sum * reduced) + InverseFactorials[n];
        sum *= reduced; // The sum is e^reduced - 1, which loses no precision near zero.
        for (var i = 0; i < Halvings; i++) sum = (sum * 2) + (sum * sum);
        return (sum + 1, exponent);
    }

    private static DoubleDouble LogOf(double x)
    {
        var exponent = Math.ILogB(x);
        var mantissa = Math.ScaleB(x, -exponent);
        if (mantissa > 1.4) (mantissa, exponent) = (mantissa / 2, exponent + 1);
        var ratio = DoubleDouble.Sum(mantissa, -1) / DoubleDouble.Sum(mantissa, 1);
        var square = ratio * ratio;
        var sum = Inverses[47];
        for (var n = 45; n >= 1; n -= 2) sum = (sum * square) + Inverses[n];
        return (sum * ratio * 2) + (Ln2 * exponent);
    }

    private static (DoubleDouble Sin, DoubleDouble Cos) SinCos(double x)
    {
        var (reduced, quadrant) = Math.Abs(x) < Large ? ReduceSmall(x) : ReduceLarge(x);
        var square = reduced * reduced;
        var (sin, cos) = (InverseFactorials[29], InverseFactorials[28]);
        for (var n = 27; n >= 1; n -= 2)
        {
            sin = InverseFactorials[n] - (sin * square);
            cos = InverseFactorials[n - 1] - (cos * square);
        }

        sin *= reduced;
        return (quadrant & 3) switch
        {
            0 => (sin, cos),
            1 => (cos, -sin),
            2 => (-sin, -cos),
            _ => (-cos, sin),
        };
    }

    private static (DoubleDouble Angle, int Quadrant) ReduceSmall(double x)
    {
        var quadrant = Math.Round(x / HalfPi.High);
        var reduced = new DoubleDouble(x) - DoubleDouble.Product(quadrant, HalfPi.High);
        return (reduced - DoubleDouble.Product(quadrant, HalfPi.Low) - new DoubleDouble(quadrant * HalfPiTail), (int)quadrant);
    }

    /// <summary>
    /// Reduces a large angle modulo pi/2. So many multiples are subtracted that an exact result needs 1200-bit integer arithmetic.
    /// </summary>
    private static (DoubleDouble Angle, int Quadrant) ReduceLarge(double x)
    {
        const int Shift = 1200;
        var exponent = Math.ILogB(x) - 52;
        var fixedPoint = (BigInteger)Math.ScaleB(x, -exponent) << (Shift + exponent);
        var quadrant = BigInteger.Divide(fixedPoint + (fixedPoint.Sign * (HalfPiFixedPoint >> 1)), HalfPiFixedPoint);
        var reduced = fixedPoint - (quadrant * HalfPiFixedPoint);
        var high = Math.ScaleB((double)(reduced >> (Shift - 200)), -200);
        var low = reduced - ((BigInteger)Math.ScaleB(high, 200) << (Shift - 200));
        return (DoubleDouble.Sum(high, Math.ScaleB((double)(low >> (Shift - 300)), -300)), (int)(quadrant & 3));
    }

    /// <summary>
    /// Returns the angle of a point: estimates it in double precision, then rotates the point back by the estimate to find the correction.
    /// </summary>
    private static DoubleDouble AngleOf(DoubleDouble y, DoubleDouble x)
    {
        var estimate = EstimateAngle(y.High, x.High);
        var (sin, cos) = SinCos(estimate);
        return estimate + (((y * cos) - (x * sin)) / ((x * cos) + (y * sin)));
    }

    private static double EstimateAngle(double y, double x)
    {
        var (small, large) = (Math.Min(Math.Abs(x), Math.Abs(y)), Math.Max(Math.Abs(x), Math.Abs(y)));
        var ratio = small / large;
        ratio /= 1 + Math.Sqrt(1 + (ratio * ratio));
        ratio /= 1 + Math.Sqrt(1 + (ratio * ratio));
        var sum = 0.0;
        for (var n = 21; n >= 1; n -= 2) sum = (1.0 / n) - (sum * ratio * ratio);
        var angle = 4 * sum * ratio;
        if (Math.Abs(y) > Math.Abs(x)) angle = HalfPi.High - angle;
        if (x < 0) angle = (2 * HalfPi.High) - angle;
        return y < 0 ? -angle : angle;
    }

    /// <summary>Returns sqrt(1 - x^2).</summary>
    private static DoubleDouble UnitComplement(double x) => DoubleDouble.SquareRoot(DoubleDouble.Sum(1, -x) * DoubleDouble.Sum(1, x));

    private static DoubleDouble[] ComputeInverseFactorials()
    {
        var all = new DoubleDouble[30];
        all[0] = 1;
        for (var n = 1; n < all.Length; n++) all[n] = all[n - 1] / new DoubleDouble(n);
        return all;
    }

    /// <summary>Computes pi/2 with Machin's formula.</summary>
    private static BigInteger ComputeHalfPi()
    {
        const int Guard = 32;
        var one = BigInteger.One << (1200 + Guard);
        return ((8 * InverseTangent(5)) - (2 * InverseTangent(239))) >> Guard;

        BigInteger InverseTangent(int inverse)
        {
            var (sum, power) = (BigInteger.Zero, one / inverse);
            for (var n = 1; !power.IsZero; n += 2, power /= -inverse * inverse) sum += power / n;
            return sum;
        }
    }
}
