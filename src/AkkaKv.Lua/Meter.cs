using System.Runtime.CompilerServices;

namespace AkkaKv.Lua;

/// <summary>
/// What a run may still do, and has done. All that it costs goes through here, and nothing of it depends on the machine: steps for each
/// instruction, and steps by size for what one instruction or function may do at once. Memory counts when it is taken and is not given
/// back, except where the interpreter itself replaces an array by a larger one: when the collector comes is nobody's business.
/// </summary>
internal sealed class Meter
{
    /// <summary>What an object costs beside its arrays.</summary>
    public const int ObjectBytes = 64;

    public const int StringBytes = 32;

    public const int ArrayBytes = 24;

    public const int ValueBytes = 16;

    /// <summary>A step pays for so many bytes that are copied or looked at, as a power of two.</summary>
    private const int BytesPerStep = 4;

    /// <summary>The same for bytes that are taken: the collector may have to move them twice.</summary>
    private const int NewBytesPerStep = 2;

    /// <summary>What each object or array costs in steps, however small it is.</summary>
    private const int StepsOfObject = 4;

    private LuaLimits _limits = LuaLimits.Default;

    /// <summary>Steps that are left. The loop of the interpreter takes its own without a call.</summary>
    public long Steps;

    public long Bytes;

    /// <summary>How many objects have a number, see <see cref="LuaObject"/>.</summary>
    public int Objects;

    public LuaPrices Prices => _limits.Prices;

    public long StepsUsed => Math.Min(_limits.Steps, _limits.Steps - Steps);

    public long BytesUsed => _limits.Bytes - Bytes;

    public void Begin(LuaLimits limits)
    {
        _limits = limits;
        Steps = limits.Steps;
        Bytes = limits.Bytes;
        Objects = 0;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Work(long steps)
    {
        if ((Steps -= steps) < 0) OutOfSteps();
    }

    /// <summary>Pays for bytes that are read or copied.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Touch(long bytes) => Work(bytes >> BytesPerStep);

    /// <summary>Pays for memory, before it is taken, and for the time that clearing and collecting it take.</summary>
    public void Take(long bytes)
    {
        if (bytes > Bytes)
        {
            Bytes = 0;
            throw new LuaLimitException(LuaStatus.OutOfMemory);
        }

        Bytes -= bytes;
        Work(StepsOfObject + (bytes >> NewBytesPerStep));
    }

    public byte[] NewBytes(long length)
    {
        Take(StringBytes + ArrayBytes + Math.Min(length, long.MaxValue / 2));
        return length == 0 ? [] : new byte[length];
    }

    public LuaString NewString(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty) return LuaString.Empty;
        var copy = NewBytes(bytes.Length);
        bytes.CopyTo(copy);
        return new LuaString(copy);
    }

    /// <summary>The text of a number.</summary>
    public LuaString NewString(double number)
    {
        Span<byte> text = stackalloc byte[NumberText.LengthMax];
        return NewString(text[..Write(number, text)]);
    }

    /// <summary>Writes the text of a number, and pays for it.</summary>
    public int Write(double number, Span<byte> text)
    {
        Work(Math.Floor(number) == number ? 2 : NumberText.Steps);
        return NumberText.Write(number, text);
    }

    public static void OutOfSteps() => throw new LuaLimitException(LuaStatus.OutOfSteps);
}
