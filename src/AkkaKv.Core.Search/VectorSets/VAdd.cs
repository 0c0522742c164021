using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.VectorSets;

/// <summary>CAS lets Redis find the neighbours on another thread, and has no effect here.</summary>
internal sealed class VAdd() : VectorSetOperation(
    670, "VADD key [REDUCE dimensions] <FP32|VALUES> vector element [CAS] [NOQUANT|Q8|BIN] [EF effort] [SETATTR attributes] [M links]",
    "Adds an element to a vector set, or replaces its vector.", CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory)
{
    protected override string? Check(RequestArguments arguments) =>
        Parse(arguments, WorkBudget.Unlimited(), out var request)
        ?? (float.IsFinite(SetFormat.NormOf(request.Vector)) ? null : VectorArgument.NotFinite);

    protected override string? Run(ref Execution x, WorkBudget budget)
    {
        if (Parse(x.Arguments, budget, out var request) is { } invalid) return invalid;
        if (!x.TryLookupForWrite<VectorSetValue>(x[1], out var target, out var set, out var writer)) return null;
        var vector = request.Vector;
        if (!budget.Hold(3L * sizeof(float) * vector.Length)) return null;
        if (set.IsEmpty) set = set with { Header = SetHeader.Of(request.Format, request.IsReduced ? vector.Length : 0) };
        if (FindMismatch(request, set.Header) is { } mismatch) return mismatch;
        if (request.IsReduced && VectorArgument.Project(ref vector, set.Header, budget) is { } wrongInput) return wrongInput;
        var norm = SetFormat.NormOf(vector);
        if (!float.IsFinite(norm)) return VectorArgument.NotFinite;

        var name = x[request.NameAt];
        var cursor = set.Find(name);
        var attributes = request.AttributesAt > 0 ? x[request.AttributesAt] : cursor.IsFound ? set.MemberAt(cursor).Attributes : default;
        if (!budget.Compare(attributes.Length) || !budget.Hold(2L * (name.Length + attributes.Length))) return null;
        x.Write(target, set.Put(cursor, name, Member.Of(set.Format, vector, norm).With(attributes), writer), 1);
        x.Reply.Boolean(!cursor.IsFound);
        return null;
    }

    private static string? FindMismatch(in Request request, SetHeader header)
    {
        if (request.Format.Quantization != header.Format.Quantization) return "ERR asked quantization mismatch with existing vector set";
        if (request.Format.Links != header.Format.Links) return "ERR asked M value mismatch with existing vector set";
        var hasProjection = header.InputDimensions > 0;
        var dimensions = !hasProjection ? request.Vector.Length : request.IsReduced ? request.Format.Dimensions : 0;
        if (dimensions != header.Format.Dimensions) return VectorArgument.WrongDimensions(request.Vector.Length, header);
        return request.IsReduced && !hasProjection ? "ERR cannot add projection to existing set without projection" : null;
    }

    private static long NumberOf(ReadOnlySpan<byte> text) => RespNumber.TryParse(text, out var number) ? number : 0;

    private string? Parse(RequestArguments arguments, WorkBudget budget, out Request request)
    {
        request = default;
        var isReduced = arguments.Is(2, "REDUCE"u8);
        var (at, reduced) = (isReduced ? 4 : 2, 0L);
        if (VectorArgument.Read(arguments, ref at, budget) is not { } vector) return VectorArgument.Invalid;
        if (isReduced && !VectorArgument.TryReadPositive(arguments[3], vector.Length, out reduced)) return VectorArgument.Invalid;
        if (at == arguments.Count) return Errors.WrongNumberOfArguments(Name);

        var quantization = Quantization.Int8;
        var links = (long)SetFormat.LinksDefault;
        var ef = (long)SetFormat.EfDefault;
        var attributesAt = 0;
        for (var i = at + 1; i < arguments.Count; i++)
        {
            var hasValue = i + 1 < arguments.Count;
            if (arguments.Is(i, "NOQUANT"u8)) quantization = Quantization.None;
            else if (arguments.Is(i, "Q8"u8)) quantization = Quantization.Int8;
            else if (arguments.Is(i, "BIN"u8)) quantization = Quantization.Binary;
            else if (hasValue && arguments.Is(i, "SETATTR"u8)) attributesAt = ++i;
            else if (hasValue && arguments.Is(i, "EF"u8)) ef = NumberOf(arguments[++i]);
            else if (hasValue && arguments.Is(i, "M"u8)) links = NumberOf(arguments[++i]);
            else if (!arguments.Is(i, "CAS"u8)) return "ERR invalid option after element";
            if (ef is < 1 or > SetFormat.EfMax) return "ERR invalid EF";
            if (links is < SetFormat.LinksMin or > VectorFormat.LinksMax) return "ERR invalid M";
        }

        var format = new SetFormat(isReduced ? (int)reduced : vector.Length, quantization, (int)links, (int)ef);
        request = new Request(vector, isReduced, format, at, attributesAt);
        return null;
    }

    /// <param name="Format">The format of the set if the command creates it.</param>
    /// <param name="AttributesAt">The index of the attributes; 0 without SETATTR.</param>
    private readonly record struct Request(float[] Vector, bool IsReduced, SetFormat Format, int NameAt, int AttributesAt);
}
