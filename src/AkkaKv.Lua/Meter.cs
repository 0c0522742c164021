using System.Runtime.CompilerServices;

namespace AkkaKv.Lua;

/// <summary>
/// Tracks the budget of a run. Every cost is charged here, and none depends on the hardware: steps for each instruction, plus steps in
/// proportion to size for bulk work. Memory is charged when it is allocated. The timing of garbage collection must not be observable, so
/// memory is refunded only when the interpreter replaces an array with a larger one, and by a count of the <see cref="LiveMemory"/>.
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

    /// <summary>A count must leave at least the limit divided by this number. Otherwise a run would do little else but count.</summary>
    private const int ReclaimDivisor = 8;

    private LuaLimits _limits = LuaLimits.Default;

    /// <summary>The remaining steps.</summary>
    public long StepsLeft;

    public long BytesLeft;

    /// <summary>The number of object ids assigned so far; see <see cref="LuaObject"/>.</summary>
    public int ObjectCount;

    /// <summary>True while the code of a host function runs, instead of the interpreter.</summary>
    public bool IsInHost;

    /// <summary>The memory that the active host functions have allocated. Only their local variables may refer to it.</summary>
    public long HostBytes;

    /// <summary>Null for the meter of a compilation outside a run.</summary>
    public LiveMemory? Live { get; set; }

    public LuaPrices Prices => _limits.Prices;

    /// <summary>True for <see cref="LuaMetering.Complete"/>.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>True if pattern matching pays for the work that the oldest prices leave out.</summary>
    public bool HasPatternSurcharge { get; private set; }

    /// <summary>The mark of a string or a function that is created now, see <see cref="LiveMemory"/>.</summary>
    public int NewMark => IsComplete ? LiveMemory.Uncounted : LiveMemory.Foreign;

    public long StepsUsed => Math.Min(_limits.Steps, _limits.Steps - StepsLeft);

    public long BytesUsed => _limits.Bytes - BytesLeft;

    public void Reset(LuaLimits limits)
    {
        _limits = limits;
        StepsLeft = limits.Steps;
        BytesLeft = limits.Bytes;
        ObjectCount = 0;
        IsInHost = false;
        HostBytes = 0;
        IsComplete = limits.Metering == LuaMetering.Complete;
        HasPatternSurcharge = IsComplete || limits.Prices.HasPatternSurcharge;
        Live?.Reset();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Charge(long steps)
    {
        if ((StepsLeft -= steps) < 0) ThrowOutOfSteps();
    }

    /// <summary>Charges for work that is free with <see cref="LuaMetering.Basic"/>.</summary>
    public void Surcharge(long steps)
    {
        if (IsComplete) Charge(steps);
    }

    /// <summary>Like <see cref="Surcharge"/>, for bytes that are read.</summary>
    public void SurchargeScan(long bytes) => Surcharge(bytes >> ScanShift);

    /// <summary>Charges for a part of pattern matching that is free without <see cref="HasPatternSurcharge"/>.</summary>
    public void ChargePattern(long steps)
    {
        if (HasPatternSurcharge) Charge(steps);
    }

    /// <summary>Charges for bytes that are read or copied.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void ChargeScan(long bytes) => Charge(bytes >> ScanShift);

    /// <summary>Charges for memory that is about to be allocated, and for the time needed to clear and collect it.</summary>
    public void ChargeMemory(long bytes)
    {
        if (bytes > BytesLeft && !TryReclaim(bytes))
        {
            BytesLeft = 0;
            throw new LuaLimitException(LuaStatus.OutOfMemory);
        }

        BytesLeft -= bytes;
        if (IsInHost) HostBytes += bytes;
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
        return Wrap(copy, copy.Length);
    }

    /// <summary>Makes a string of the run from the first bytes of a result of <see cref="NewBytes"/>.</summary>
    public LuaString Wrap(byte[] bytes, int length) => new(bytes, length) { Mark = NewMark };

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

    /// <summary>Refunds the memory that the run can no longer reach. Returns true if the run may continue with an allocation.</summary>
    private bool TryReclaim(long bytes)
    {
        if (!IsComplete || Live is null || bytes > _limits.Bytes) return false;
        BytesLeft = Math.Max(BytesLeft, _limits.Bytes - HostBytes - Live.Count());
        return BytesLeft >= Math.Max(bytes, _limits.Bytes / ReclaimDivisor);
    }
}
