using System.Collections.Immutable;
using AkkaKv.Core.Access;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;

namespace AkkaKv.Core.DataTypes;

/// <summary>The data types of all modules.</summary>
internal static class DataTypeTable
{
    public static readonly ImmutableArray<DataType> All = [.. ModuleTable.All.SelectMany(static module => module.CreateTypes())];

    private static readonly DataType?[] ByCode = IndexByCode();

    /// <summary>Returns the type of an item.</summary>
    public static DataType Of(Item item) => ByCode[(int)item.Type]!;

    /// <inheritdoc cref="Of(Item)"/>
    public static CollectionType Of(CollectionItem item) => (CollectionType)ByCode[(int)item.Type]!;

    /// <summary>Returns the type with a code; null if a feature level has none.</summary>
    public static DataType? Find(ItemType code, Features features) =>
        ByCode[(int)code] is { } type && type.Level <= features.Level ? type : null;

    /// <summary>Returns the type of an RDB value; null if a feature level has none. See <see cref="DataType.IsDumpedAs"/>.</summary>
    public static DataType? Find(DumpType encoding, ushort version, ReadOnlySpan<byte> content, Features features)
    {
        if (encoding.IsCompactHash() && !features.ReadsCompactHashes) return null;
        foreach (var type in All)
        {
            if (type.Level <= features.Level && type.IsDumpedAs(encoding, version, content)) return type;
        }

        return null;
    }

    /// <summary>Returns the type that a group of commands works on, and the group's ACL category; null for other groups.</summary>
    public static (DataType Type, Categories Category)? FindGroup(string name)
    {
        foreach (var type in All)
        {
            foreach (var group in type.Groups)
                if (group.Name == name) return (type, group.Category);
        }

        return null;
    }

    private static DataType?[] IndexByCode()
    {
        var types = new DataType?[byte.MaxValue + 1];
        foreach (var type in All)
        {
            // A snapshot uses the highest bit of the code as a flag.
            Invariant.Holds((byte)type.Code < SnapshotFormat.HasAuxiliary && types[(int)type.Code] is null);
            types[(int)type.Code] = type;
        }

        return types;
    }
}
