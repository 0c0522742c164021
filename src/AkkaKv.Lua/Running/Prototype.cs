namespace AkkaKv.Lua;

/// <summary>A compiled function. It is immutable, so any number of runs can share it.</summary>
internal sealed class Prototype
{
    /// <summary>The memory of a prototype with its empty arrays, of an instruction with its line, and of an operand's name.</summary>
    private const int OwnBytes = 256, InstructionBytes = 12, NameBytes = 24;

    /// <summary>See <see cref="LiveMemory"/>. It changes only for a function that a run has compiled for itself.</summary>
    public required int Mark { get; set; }

    public required Instruction[] Code { get; init; }

    public required LuaValue[] Constants { get; init; }

    public required Prototype[] Functions { get; init; }

    /// <summary>The source of each upvalue when a closure is created.</summary>
    public required UpvalueDescriptor[] Upvalues { get; init; }

    /// <summary>The source line of each instruction.</summary>
    public required int[] Lines { get; init; }

    /// <summary>The source names of operands for error messages, ordered by instruction.</summary>
    public required OperandName[] OperandNames { get; init; }

    public required string Source { get; init; }

    public required int ParameterCount { get; init; }

    public required int RegisterCount { get; init; }

    public required bool IsVararg { get; init; }

    /// <summary>
    /// Whether the function receives its extra arguments in the Lua 5.0 style, as a table in the local variable <c>arg</c>.
    /// </summary>
    public required bool HasArgumentTable { get; init; }

    public void CountInto(LiveMemory live)
    {
        var references = Constants.Length + Functions.Length;
        live.Add(
            OwnBytes + ((long)InstructionBytes * Code.Length) + ((long)Meter.ValueBytes * references)
                + ((long)NameBytes * OperandNames.Length) + (UpvalueDescriptor.Bytes * Upvalues.Length),
            references + OperandNames.Length);
        live.Visit(Constants.AsSpan());
        foreach (var function in Functions) live.Visit(function);
        foreach (var name in OperandNames) live.Visit(name.Name);
    }

    /// <summary>Returns the source name of an operand, such as <c>local 'x'</c>, or null if it has none.</summary>
    /// <param name="pc">The index of the instruction.</param>
    /// <param name="operand">The operand as it is encoded in the instruction: a register or an RK value.</param>
    public OperandName? NameOf(int pc, int operand)
    {
        var (low, high) = (0, OperandNames.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (OperandNames[middle].Pc < pc) low = middle + 1;
            else high = middle;
        }

        for (; low < OperandNames.Length && OperandNames[low].Pc == pc; low++)
        {
            if (OperandNames[low].Operand == operand) return OperandNames[low];
        }

        return null;
    }
}

/// <summary>Describes an upvalue of a closure: either a register or an upvalue of the enclosing function.</summary>
internal readonly record struct UpvalueDescriptor(bool IsRegister, byte Index)
{
    public const int Bytes = 2;
}

internal readonly record struct OperandName(int Pc, int Operand, string Kind, LuaString Name);
