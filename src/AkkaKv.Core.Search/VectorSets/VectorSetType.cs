using System.Runtime.InteropServices;
using AkkaKv.Core.Access;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search.VectorSets;

/// <summary>Vector sets, see <see cref="VectorSetValue"/>. Redis has no ACL category for them.</summary>
internal sealed class VectorSetType() : ModuleType(ItemType.VectorSet, "vectorset", SetDump.Version, Group, Categories.None)
{
    public const string Group = "vectorset";

    public override string Noun => "vector set";

    public override AuxiliaryFormat Auxiliary { get; } = new SetHeaderFormat();

    public override bool IsElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => key is [0, 0, 0, 0, ..];

    public override void Edit(in ReceivedEdit edit, ref Tree elements, ref ICollectionIndex? index, TreeWriter writer)
    {
        base.Edit(edit, ref elements, ref index, writer);
        index = (index as SetHeader)?.For(elements);
    }

    /// <summary>Writes VADD, so that Redis builds its own graph. Only RESTORE can give a set a matrix that is not standard.</summary>
    public override void Export(Item item, long now, CommandWriter commands)
    {
        var set = ((CollectionItem)item).ValueAt<VectorSetValue>(now);
        var (format, isReduced) = (set.Format, set.Header.InputDimensions > 0);
        if (isReduced && !set.Header.Projection.IsStandard)
        {
            var dump = new DumpWriter();
            var fields = BeginDump(dump);
            SetDump.Write(set, fields);
            fields.End();
            commands.Add("RESTORE"u8).Add(item.Key).Add(0).Add(dump.Complete(RdbVersion.BinaryScores));
            return;
        }

        var quantization = format.Quantization switch { Quantization.None => "NOQUANT"u8, Quantization.Int8 => "Q8"u8, _ => "BIN"u8 };
        for (var cursor = set.Elements.First; cursor.IsFound; cursor.MoveNext())
        {
            var member = set.MemberAt(cursor);
            var vector = member.Decode();
            if (format.Quantization == Quantization.Binary && float.IsNormal(member.Norm))
            {
                foreach (ref var component in vector.AsSpan()) component *= member.Norm / float.Sqrt(vector.Length);
            }

            commands.Add("VADD"u8).Add(item.Key);
            if (isReduced) commands.Add("REDUCE"u8).Add(format.Dimensions);
            commands.Add("FP32"u8).Add(MemoryMarshal.AsBytes<float>(isReduced ? set.Header.Projection.Invert(vector) : vector));
            commands.Add(NameTree.At(cursor)).Add(quantization).Add("M"u8).Add(format.Links).Add("EF"u8).Add(format.EfConstruction);
            if (!member.Attributes.IsEmpty) commands.Add("SETATTR"u8).Add(member.Attributes);
            commands.End();
        }
    }

    protected override void Write(ref Execution x, CollectionItem item, ModuleWriter fields)
    {
        var set = item.ValueAt<VectorSetValue>(timestamp: 0);
        var (bytes, work) = SetDump.CostOf(set);

        // The reply is a second copy of the payload.
        if (x.Budget.TryAdmit(work, 2 * bytes) && x.Budget.TryChargeElements(work)) SetDump.Write(set, fields);
    }

    protected override Tree Read(ref ModuleReader fields, int version)
    {
        var set = SetDump.Read(ref fields, version);
        fields.Auxiliary = set.Header.AuxiliaryElements;
        return set.Elements;
    }
}
