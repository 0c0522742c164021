using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.DataTypes;

/// <summary>A type that Redis implements in a module, and therefore dumps as a <see cref="DumpType.Module"/>.</summary>
/// <remarks>
/// Elements are validated one at a time, and a value that is being staged lacks some. Commands must therefore not fail on any
/// combination of valid elements.
/// </remarks>
/// <param name="name">The name of the module's type, which has nine characters.</param>
/// <param name="version">The version of the encoding that DUMP writes.</param>
internal abstract class ModuleType(ItemType code, string name, int version, string group, Categories category)
    : CollectionType(code, name, KeyEvents.Module, (group, category))
{
    private readonly ModuleId _id = ModuleId.Of(name, version);

    public override int Level => FeatureLevel.V6;

    public override bool HasOnlyElements => true;

    public sealed override bool IsDumpedAs(DumpType encoding, ushort version, ReadOnlySpan<byte> content) =>
        encoding == DumpType.Module && DumpedLength.TryRead(ref content, out var id) && _id.HasSameName(new ModuleId(id));

    public sealed override ushort Dump(ref Execution x, Item item, DumpWriter writer)
    {
        var fields = BeginDump(writer);
        Write(ref x, (CollectionItem)item, fields);
        fields.End();
        return RdbVersion.BinaryScores;
    }

    public sealed override DecodedCollection Decode(DumpType encoding, ReadOnlySpan<byte> content, DumpLimits limits, long now)
    {
        if (!DumpedLength.TryRead(ref content, out var id)) return new(DumpedElements.BadFormat);
        var fields = new ModuleReader(content, limits);
        var elements = Read(ref fields, new ModuleId(id).Version);
        fields.ReadEnd();
        if (fields.Error is not null) return new(fields.Error, fields.Work);
        return TryRestoreIndex(elements, fields.Auxiliary, buildsIndex: true, out var index)
            ? new(null, fields.Work, elements, index)
            : new(DumpedElements.BadFormat, fields.Work);
    }

    /// <summary>Writes what precedes the fields of a value.</summary>
    protected ModuleWriter BeginDump(DumpWriter writer)
    {
        writer.WriteType(DumpType.Module);
        writer.WriteNumber((long)_id.Bits);
        return new ModuleWriter(writer);
    }

    /// <summary>Writes the fields of a value. It may stop early once the reply exceeds the budget.</summary>
    protected abstract void Write(ref Execution x, CollectionItem item, ModuleWriter fields);

    /// <summary>Reads the fields of a value. It reports invalid ones, or an unknown version, to <see cref="ModuleReader.Fail"/>.</summary>
    protected abstract Tree Read(ref ModuleReader fields, int version);
}
