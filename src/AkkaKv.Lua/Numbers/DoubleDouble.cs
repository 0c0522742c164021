namespace AkkaKv.Lua;

/// <summary>
/// A number with about 106 bits of precision, stored as the sum of two doubles. The second is less than half an ulp of the first. The
/// arithmetic uses only operations that IEEE 754 defines exactly.
/// </summary>
internal readonly record struct DoubleDouble(double High, double Low = 0)
{
    /// <summary>The nearest double.</summary>
    public double Value => High + Low;

    public static DoubleDouble operator +(DoubleDouble left, DoubleDouble right)
    {
        var high = Sum(left.High, right.High);
        var low = Sum(left.Low, right.Low);
        var sum = Normalize(high.High, high.Low + low.High);
        return Normalize(sum.High, sum.Low + low.Low);
    }

    public static DoubleDouble operator -(DoubleDouble left) => new(-left.High, -left.Low);

    public static DoubleDouble operator -(DoubleDouble left, DoubleDouble right) => left + -right;

    public static DoubleDouble operator *(DoubleDouble left, DoubleDouble right)
    {
        var product = Product(left.High, right.High);
        return Normalize(product.High, product.Low + ((left.High * right.Low) + (left.Low * right.High)));
    }

    public static DoubleDouble operator /(DoubleDouble left, DoubleDouble right)
    {
        var first = left.High / right.High;
        var remainder = left - (right * new DoubleDouble(first));
        var second = remainder.High / right.High;
        remainder -= right * new DoubleDouble(second);
        return Normalize(first, second) + new DoubleDouble(remainder.High / right.High);
    }

    public static implicit operator DoubleDouble(double number) => new(number);

    /// <summary>Returns the exact sum of two doubles.</summary>
    public static DoubleDouble Sum(double left, double right)
    {
        var sum = left + right;
        var part = sum - left;
        return new(sum, (left - (sum - part)) + (right - part));
    }

    /// <summary>Returns the product of two doubles, which is exact unless it underflows.</summary>
    public static DoubleDouble Product(double left, double right)
    {
        var product = left * right;
        return new(product, Math.FusedMultiplyAdd(left, right, -product));
    }

    public static DoubleDouble SquareRoot(DoubleDouble square)
    {
        if (square.High <= 0) return 0;
        var root = Math.Sqrt(square.High);
        return Normalize(root, (square - Product(root, root)).High / (2 * root));
    }

    public DoubleDouble Scale(int exponent) => new(Math.ScaleB(High, exponent), Math.ScaleB(Low, exponent));

    private static DoubleDouble Normalize(double high, double low)
    {
        var sum = high + low;
        return new(sum, low - (sum - high));
    }
}
