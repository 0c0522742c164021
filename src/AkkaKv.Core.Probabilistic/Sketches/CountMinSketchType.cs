using AkkaKv.Core.Access;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Probabilistic.Sketches;

/// <summary>The type of the CMS commands.</summary>
internal sealed class CountMinSketchType() : SparseType(ItemType.CountMinSketch, "CMSk-TYPE", version: 0, Group, Categories.Cms)
{
    public const string Group = "cms";

    public override string Noun => "count-min sketch";

    protected override long? SizeOf(ReadOnlySpan<byte> header) => CountMinHeader.Parse(header)?.Counters.Length;

    protected override void WriteFields(SparseValue value, ModuleWriter fields)
    {
        var header = CountMinHeader.Of(value);
        foreach (var number in (ReadOnlySpan<long>)[header.Width, header.Depth, header.Count]) fields.WriteInteger(number);
        WriteRegion(value, header.Counters, fields);
    }

    protected override Tree Read(ref ModuleReader fields, int version)
    {
        var (header, builder) = (new CountMinHeader(fields.ReadInteger(), fields.ReadInteger(), fields.ReadInteger()), new SparseBuilder());
        if (version == 0 && header.IsValid) ReadRegion(ref fields, header.Counters, builder);
        else fields.Fail();
        return builder.Complete(header.Encode());
    }
}
