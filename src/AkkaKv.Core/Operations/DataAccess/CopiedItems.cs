using AkkaKv.Core.State;

namespace AkkaKv.Core.Operations;

/// <summary>
/// Looks up keys for a command that keeps many values at once. Each lookup of a small collection copies it out of its record, so a
/// request that names a million of them could use gigabytes. Repeated keys share one copy, and from level 6 the copies count as the
/// command's memory.
/// </summary>
internal struct CopiedItems
{
    /// <summary>Copies of up to this many bytes are not worth sharing.</summary>
    private const int UnsharedBytesMax = 256 * 1024;

    private Dictionary<ItemLocation, Item>? _copies;
    private long _bytes;

    /// <summary>Gets the item of a key, or null. Returns false if the command has been refused, and must return without a reply.</summary>
    public bool TryFind(ref Execution x, scoped ReadOnlySpan<byte> key, out Item? item)
    {
        item = x.Find(key);
        if (item is not { Header.Fits: true } || (item is RecordItem && x.IsInLog)) return true;

        // Outside the log, the bytes of a string may change while they are compared, which a sort does not survive.
        item = item.Pin();
        if (_bytes > UnsharedBytesMax && !(_copies ??= []).TryAdd(item.Location, item))
        {
            item = _copies[item.Location];
            return true;
        }

        _bytes += item.Memory.ObjectBytes;
        return !x.Rules.EstimatesRecords || x.Budget.TryAdmit(elements: 0, _bytes);
    }
}
