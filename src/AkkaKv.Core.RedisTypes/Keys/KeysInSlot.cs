using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Keys;

/// <summary>
/// CLUSTER GETKEYSINSLOT. No index leads from a slot to its keys, so it iterates over a point-in-time view, like KEYS. The gateway selects
/// it in cluster mode. It cannot be part of a transaction or a script, and so never enters the log.
/// </summary>
internal sealed class KeysInSlot() : Operation(
    469, "cluster", "CLUSTER|GETKEYSINSLOT slot count", "Returns keys of a hash slot. It inspects all keys, like KEYS.",
    CommandFlags.ReadOnly | CommandFlags.IteratesKeys | CommandFlags.Composed | CommandFlags.NoMulti | CommandFlags.NoScript,
    KeySpec.WholeStore)
{
    public override int Level => FeatureLevel.V5;

    protected override string? Check(RequestArguments arguments) =>
        !RespNumber.TryParse(arguments[2], out var slot) || !RespNumber.TryParse(arguments[3], out var count) ? Errors.NotAnInteger
        : slot is < 0 or >= HashSlot.Count || count < 0 ? "ERR Invalid slot or number of keys"
        : null;

    internal override void Run(ref Execution x)
    {
        var (slot, count) = (x.Integer(2), x.Integer(3));
        var found = new List<Item>();
        var view = x.Read.View;
        var bytes = 0L;
        var cursor = 0L;
        while (found.Count < count && !x.Budget.WouldExceed(bytes) && x.TryIterate(ref cursor, out var items))
        {
            foreach (var item in items.Span)
            {
                if (found.Count == count || HashSlot.Of(item.Key) != slot || view?.IsVisible(item) == false) continue;
                found.Add(item);
                bytes += item.Key.Length;
            }
        }

        x.Reply.Array(found.Count);
        for (var i = 0; i < found.Count && !x.Budget.IsExceeded; i++) x.Reply.Bulk(found[i].Key);
    }
}
