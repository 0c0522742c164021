using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Hashes;

internal sealed class HScan() : ElementScan<HashValue>(
    149, "hash", "HSCAN key cursor [MATCH pattern] [COUNT count] [NOVALUES]", "Iterates over the fields of a hash with a cursor.",
    "NOVALUES")
{
    protected override Tree? FindOrdered(ref Execution x, HashValue collection, long cursor) =>
        collection.Fields.IsSequenced ? collection.Elements : null;

    protected override bool IsLive(HashValue collection, in TreeCursor position) => collection.IsLive(position);
}
