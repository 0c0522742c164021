using System.Runtime.CompilerServices;

namespace AkkaKv.Lua;

/// <summary>
/// Tracks the budget of a run. Every cost is charged here, and none depends on the hardware: steps for each instruction, plus steps in
/// proportion to size for bulk work. Memory is charged when it is allocated. It is refunded only when the interpreter itself replaces an
/// array with a larger one, because the timing of garbage collection must not be observable.
/// </summary>
internal sealed class Meter
{
    /// <summary>The bytes charged for an object, excluding its arrays.</summary>
    public const int ObjectBytes = 64;

    public const int StringBytes = 32;

    public const int ArrayBytes = 24;

    public const int ValueBytes = 16;

    /// <summary>The base-2 logarithm of the number of bytes that one step pays for copying or reading.</summary>
    private const int ScanShift = 4;

    /// <summary>
    /// The base-2 logarithm of the number of bytes that one step pays for allocating. The GC may have to move them twice.
    /// </summary>
    private const int AllocationShift = 2;

    /// <summary>The fixed cost in steps of allocating an object or array.</summary>
    private const int AllocationSteps = 4;

    private LuaLimits _limits = LuaLimits.Default;

    /// <summary>The remaining steps.</summary>
    public long StepsLeft;

    public long BytesLeft;

    /// <summary>The number of object ids assigned so far; see <see cref="LuaObject"/>.</summary>
    public int ObjectCount;

    public LuaPrices Prices => _limits.Prices;

    public long StepsUsed => Math.Min(_limits.Steps, _limits.Steps - StepsLeft);

    public long BytesUsed => _limits.Bytes - BytesLeft;

    public void Reset(LuaLimits limits)
    {
        _limits = limits;
        StepsLeft = limits.Steps;
        BytesLeft = limits.Bytes;
        ObjectCount = 0;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Charge(long steps)
    {
        if ((StepsLeft -= steps) < 0) ThrowOutOfSteps();
    }

    /// <summary>Charges for a part of pattern matching that is free without <see cref="LuaPrices.HasPatternSurcharge"/>.</summary>
    public void ChargePattern(long steps)
    {
        if (Prices.HasPatternSurcharge) Charge(steps);
    }

    /// <summary>Charges for bytes that are read or copied.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void ChargeScan(long bytes) => Charge(bytes >> ScanShift);

    /// <summary>Charges for memory that is about to be allocated, and for the time needed to clear and collect it.</summary>
    public void ChargeMemory(long bytes)
    {
        if (bytes > BytesLeft)
        {
            BytesLeft = 0;
            throw new LuaLimitException(LuaStatus.OutOfMemory);
        }

        BytesLeft -= bytes;
        Charge(AllocationSteps + (bytes >> AllocationShift));
    }

    public byte[] NewBytes(long length)
    {
        ChargeMemory(StringBytes + ArrayBytes + Math.Min(length, long.MaxValue / 2));
        return length == 0 ? [] : new byte[length];
    }

    public LuaString NewString(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty) return LuaString.Empty;
        var copy = NewBytes(bytes.Length);
        bytes.CopyTo(copy);
        return new LuaString(copy);
    }

    /// <summary>Converts a number to a string.</summary>
    public LuaString NewString(double number)
    {
        Span<byte> text = stackalloc byte[NumberText.LengthMax];
        return NewString(text[..FormatNumber(number, text)]);
    }

    /// <summary>Formats a number into a buffer and charges for it. Returns the length.</summary>
    public int FormatNumber(double number, Span<byte> text)
    {
        Charge(Math.Floor(number) == number ? 2 : NumberText.Steps);
        return NumberText.Write(number, text);
    }

    public static void ThrowOutOfSteps() => throw new LuaLimitException(LuaStatus.OutOfSteps);
}
