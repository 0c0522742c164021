using AkkaKv.Core.Operations;

namespace AkkaKv.Core.RedisTypes.Sets;

/// <summary>
/// Converts the inputs of a command to the hashed form, which <see cref="SetAlgebra"/> needs. The copies count as its work and memory.
/// </summary>
internal struct HashedSets
{
    /// <summary>The cost of converting one member, in elements.</summary>
    private const int WorkOfMember = 4;

    /// <summary>The fixed cost of converting a set, in elements.</summary>
    private const int WorkOfSet = 32;

    private long _bytes;

    /// <summary>Returns false if the command has been refused, and must return without a reply.</summary>
    public bool TryConvert(ref Execution x, SetValue set, out SetValue hashed)
    {
        hashed = set;
        if (!x.Features.OrdersSmallCollections || !set.Members.IsSequenced) return true;
        hashed = new SetValue(set.Members.ToHashed());
        _bytes += set.Elements.Bytes;
        return x.Budget.TryChargeElements(WorkOfSet + (WorkOfMember * set.Count)) && x.Budget.TryAdmitMore(_bytes, set.Elements.Bytes);
    }
}
