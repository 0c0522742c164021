using System.Runtime.InteropServices;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search.VectorSets;

/// <summary>Redis's RDB encoding of a vector set. It does not hold the EF of VADD.</summary>
/// <remarks>
/// The fields are the dimensions, the number of members, M times 256 plus the quantization, and the flags. A projection follows as its
/// input dimensions and its matrix. Each member has its name, its attributes if any member has some, its components, and a counted list of
/// integers: its node in the graph, and last the bits of its range and its norm.
/// </remarks>
internal static class SetDump
{
    public const int Version = 0;

    private const int HasProjection = 1;
    private const int HasAttributes = 2;

    /// <summary>The level 0, with the version of the node's encoding in the highest byte of 32 bits.</summary>
    private const int LowestLevel = 1 << 24;

    /// <summary>The id, the level, the number of links, their limit, the worst link, and the norm.</summary>
    private const int NodeIntegers = 6;

    /// <summary>More than the tags and integers of one member take, with the links that are built for it.</summary>
    private const int MemberBytes = 512;

    /// <summary>Estimates the memory of <see cref="Write"/>, and its work in elements.</summary>
    public static (long Bytes, long Work) CostOf(VectorSetValue set)
    {
        var (count, format) = (set.Elements.Count, set.Format);
        var bytes = Math.Max(set.Elements.Bytes, count * format.VectorBytes) + (count * MemberBytes)
            + ((long)set.Header.Projection.RowBytes * format.Dimensions);
        return (bytes, (bytes / Limits.ElementBytes) + (count * DumpedGraph.WorkOfMember(format)));
    }

    public static void Write(VectorSetValue set, ModuleWriter fields)
    {
        var format = set.Format;
        var projection = set.Header.Projection;
        var graph = new DumpedGraph(set);
        var hasAttributes = set.Header.AttributeCount > 0;
        fields.WriteInteger(format.Dimensions);
        fields.WriteInteger(set.Elements.Count);
        fields.WriteInteger((format.Links << 8) | (int)format.Quantization);
        fields.WriteInteger((projection.Inputs > 0 ? HasProjection : 0) | (hasAttributes ? HasAttributes : 0));
        if (projection.Inputs > 0)
        {
            fields.WriteInteger(projection.Inputs);
            var matrix = fields.WriteZeroes(projection.RowBytes * projection.Outputs);
            for (var row = 0; row < projection.Outputs; row++) projection.CopyRow(row, matrix[(row * projection.RowBytes)..]);
        }

        var node = 0;
        for (var cursor = set.Elements.First; cursor.IsFound; cursor.MoveNext(), node++)
        {
            var member = set.MemberAt(cursor);
            fields.WriteString(NameTree.At(cursor));
            if (hasAttributes) fields.WriteString(member.Attributes);
            fields.WriteString(member.Vector[..format.ComponentBytes]);
            var links = graph.LinksOf(node);
            foreach (var number in (ReadOnlySpan<int>)[NodeIntegers + links.Length, node + 1, LowestLevel, links.Length, 2 * format.Links])
                fields.WriteInteger(number);
            foreach (var link in links) fields.WriteInteger(link + 1);
            var (worst, distance) = graph.FarthestLinkOf(node);
            fields.WriteInteger(Pack(distance, (uint)worst));
            var range = format.Quantization == Quantization.Int8 ? format.RangeOf(member.Vector) : 0;
            fields.WriteInteger(Pack(range, BitConverter.SingleToUInt32Bits(member.Norm)));
        }
    }

    /// <summary>Reads a set, and ignores its graph. The result is meaningless after a failure.</summary>
    public static VectorSetValue Read(ref ModuleReader fields, int version)
    {
        var dimensions = fields.ReadInteger();
        var count = fields.ReadInteger();
        var options = fields.ReadInteger();
        var flags = fields.ReadInteger();
        var inputs = (flags & HasProjection) == 0 ? 0 : fields.ReadInteger();
        var format = new SetFormat(
            int.CreateSaturating(dimensions), (Quantization)(byte)options, int.CreateSaturating(options >> 8), SetFormat.EfDefault);
        if (version != Version || count < 1 || (flags & ~(HasProjection | HasAttributes)) != 0 || !SetHeader.IsValid(format, inputs))
            fields.Fail();

        var projection = new Projection((int)inputs, format.Dimensions, Rows: default);
        if ((flags & HasProjection) != 0)
        {
            var matrix = fields.ReadString();
            if (fields.Error is not null || inputs == 0 || matrix.Length != (long)projection.RowBytes * dimensions) fields.Fail();
            else if (fields.TryCharge(matrix.Length / Limits.ElementWorkBytes)) projection = projection.With(matrix);
        }

        var set = new VectorSetValue(default, SetHeader.Of(format, projection.Inputs, projection.Rows));
        for (var i = 0L; i < count && fields.TryCharge(Limits.ElementWriteBytes / Limits.ElementWorkBytes); i++)
            set = ReadMember(ref fields, set, (flags & HasAttributes) != 0);
        return set;
    }

    private static VectorSetValue ReadMember(ref ModuleReader fields, VectorSetValue set, bool hasAttributes)
    {
        var name = fields.ReadString();
        var attributes = hasAttributes ? fields.ReadString() : default;
        var components = fields.ReadString();
        var (integers, last) = (fields.ReadInteger(), 0L);
        for (var i = 0L; i < integers && fields.Error is null; i++) last = fields.ReadInteger();

        var (format, cursor) = (set.Format, set.Find(name));
        if (Math.Max(name.Length, attributes.Length) > fields.Limits.ValueBytesMax) fields.Fail(Errors.TooLarge);
        if (integers < 1 || components.Length != format.ComponentBytes || cursor.IsFound) fields.Fail();
        if (fields.Error is not null) return set;

        ReadOnlySpan<int> floats = format.Quantization == Quantization.Int8 ? [(int)(last >> 32), (int)last] : [(int)last];
        return set.Put(cursor, name, new Member(format, Page.Join(components, MemoryMarshal.AsBytes(floats))).With(attributes), null);
    }

    private static long Pack(float high, uint low) => ((long)BitConverter.SingleToInt32Bits(high) << 32) | low;
}
