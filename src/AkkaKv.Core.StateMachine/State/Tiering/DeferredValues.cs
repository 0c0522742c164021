using AkkaKv.Core.Operations;

namespace AkkaKv.Core.State;

/// <summary>
/// The cold values of one command in a pinned read whose values are too many to load in advance (rule R38). The read's own thread loads
/// each when the command looks it up, within the command's limits.
/// </summary>
internal sealed class DeferredValues(ValueUse use)
{
    private Dictionary<ValueAddress, Item>? _loaded;
    private long _heldBytes;
    private long _work;

    public void Add(ColdItem item)
    {
        var bytes = ValueLoad.BytesOf(item);
        _heldBytes = use == ValueUse.InTurn ? Math.Max(_heldBytes, bytes) : _heldBytes + bytes;
        _work += ValueLoad.WorkOf(item);
    }

    /// <summary>Runs the command if its limits allow that, and then lets go of the values.</summary>
    public void Run(Operation operation, ref Execution x)
    {
        if (!x.Budget.TryChargeElements(_work / Limits.ElementWorkBytes) || !x.Budget.TryHold(_heldBytes)) return;
        operation.Run(ref x);
        x.Budget.Release(_heldBytes);
        _loaded = null;
    }

    /// <summary>The value is not promoted, because it would displace those that the read has pinned.</summary>
    public Item Load(ColdItem item)
    {
        if ((_loaded ??= []).TryGetValue(item.Address, out var value)) return value;
        if (use == ValueUse.InTurn) _loaded.Clear();
        return _loaded[item.Address] = item.Read(ItemAccess.View);
    }
}
