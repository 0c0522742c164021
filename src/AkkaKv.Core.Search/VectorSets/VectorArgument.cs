using System.Runtime.InteropServices;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.VectorSets;

/// <summary>Reads a vector in the arguments of a command: <c>FP32 blob</c> or <c>VALUES count value...</c>.</summary>
internal static class VectorArgument
{
    public const string Invalid = "ERR invalid vector specification";
    public const string NotFinite = Invalid + ": the components and the length must be finite 32-bit floats";

    /// <summary>The cost of parsing a component, in elements.</summary>
    private const int ValueWork = 4;

    /// <summary>Encoding a vector takes one element of work for this many components.</summary>
    private const int ComponentsPerElement = 2;

    /// <summary>Returns the vector at an index, and moves that behind it; null if there is none.</summary>
    public static float[]? Read(RequestArguments arguments, ref int at, WorkBudget budget)
    {
        if (at + 1 >= arguments.Count) return null;
        var operand = arguments[at + 1];
        if (arguments.Is(at, "FP32"u8))
        {
            at += 2;
            var isValid = operand.Length % sizeof(float) == 0 && operand.Length / sizeof(float) is > 0 and <= SetFormat.DimensionsMax;
            return isValid && Charge(budget, operand.Length / sizeof(float)) ? MemoryMarshal.Cast<byte, float>(operand).ToArray() : null;
        }

        if (!arguments.Is(at, "VALUES"u8) || !RespNumber.TryParse(operand, out var count) || count is < 1 or > SetFormat.DimensionsMax)
            return null;
        at += 2;
        if (count > arguments.Count - at || !budget.Visit(count * ValueWork)) return null;
        var vector = new float[count];
        for (var i = 0; i < vector.Length; i++)
        {
            if (!FloatText.TryParse(arguments[at++], budget, out var component)) return null;
            vector[i] = (float)component;
        }

        return vector;
    }

    /// <summary>Charges for encoding or decoding a vector.</summary>
    public static bool Charge(WorkBudget budget, int dimensions) => budget.Visit(dimensions / ComponentsPerElement);

    public static string WrongDimensions(int actual, SetHeader header) =>
        $"ERR Vector dimension mismatch - got {actual} but set has {header.Format.Dimensions}";

    /// <summary>Projects a vector with the set's matrix. Returns the error reply, or null.</summary>
    public static string? Project(ref float[] vector, SetHeader header, WorkBudget budget)
    {
        if (vector.Length != header.InputDimensions)
            return $"ERR Input dimension mismatch for projection - got {vector.Length} but projection expects {header.InputDimensions}";
        if (budget.Visit(header.Projection.Work)) vector = header.Projection.Apply(vector);
        return null;
    }

    /// <summary>Reads an integer from 1 to a maximum.</summary>
    public static bool TryReadPositive(ReadOnlySpan<byte> text, long max, out long number) =>
        RespNumber.TryParse(text, out number) && number > 0 && number <= max;
}
