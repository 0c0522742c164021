using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;

namespace AkkaKv.Core.DataTypes;

/// <summary>
/// Everything that differs between the types of values, other than their commands. The rest of the server reaches a type through
/// <see cref="DataTypeTable"/>. Every type but the string is a <see cref="CollectionType"/>.
/// </summary>
/// <param name="code">Identifies the type in snapshots and staging records. It is never changed or reused.</param>
/// <param name="name">The name that TYPE and SCAN use.</param>
/// <param name="events">The class of the keyspace events that the type's commands raise.</param>
/// <param name="groups">The groups of the type's commands, each with its ACL category.</param>
internal abstract class DataType(ItemType code, string name, KeyEvents events, params (string Name, Categories Category)[] groups)
{
    private readonly byte[] _name = Encoding.ASCII.GetBytes(name);

    public ItemType Code => code;

    public ReadOnlySpan<byte> Name => _name;

    /// <summary>The name of the type in messages.</summary>
    public virtual string Noun { get; } = name;

    /// <summary>The feature level that introduced the type. Below it, its commands, DUMP payloads and records are refused.</summary>
    public virtual int Level => FeatureLevel.Initial;

    public KeyEvents Events => events;

    public IReadOnlyList<(string Name, Categories Category)> Groups => groups;

    /// <summary>Returns the encoding that Redis would choose for a value under the cluster's thresholds, for OBJECT ENCODING.</summary>
    public virtual ReadOnlySpan<byte> EncodingOf(Item item, ClusterSettings settings) => "raw"u8;

    /// <summary>Returns true if an RDB value has this type.</summary>
    /// <param name="encoding">The type byte of the value.</param>
    /// <param name="version">The RDB version. Redis and Valkey give some type bytes different meanings.</param>
    /// <param name="content">The start of the value if it is a <see cref="DumpType.Module"/>: at least the id of its type.</param>
    public abstract bool IsDumpedAs(DumpType encoding, ushort version, ReadOnlySpan<byte> content);

    /// <summary>
    /// Writes the type byte and the value for DUMP, in the simplest encoding. It may stop early once the reply exceeds the budget.
    /// </summary>
    /// <returns>The oldest RDB version that has this encoding, so that older servers can restore the value.</returns>
    public abstract ushort Dump(ref Execution x, Item item, DumpWriter writer);

    /// <summary>Writes the commands that create the value in an empty Redis server. The last one may be left open.</summary>
    /// <param name="now">The time in Unix milliseconds. Parts of the value that have expired by then are left out.</param>
    public abstract void Export(Item item, long now, CommandWriter commands);
}
