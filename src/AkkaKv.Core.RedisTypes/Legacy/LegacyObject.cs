using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.State;

namespace AkkaKv.Core.RedisTypes.Legacy;

/// <summary>OBJECT ENCODING has fixed thresholds, and never reports <c>intset</c> or <c>listpackex</c>.</summary>
internal sealed class LegacyObject : LegacyCommand
{
    public override bool MayAcceptMore => false;

    public override void Run(Operation corrected, ref Execution x)
    {
        if (!x.Arguments.Is(1, "ENCODING"u8) || x.Find(x[2]) is not CollectionItem item)
        {
            corrected.Run(ref x);
            return;
        }

        x.Reply.Bulk(item.Type switch
        {
            ItemType.List => item.Elements.Bytes <= 8192 ? "listpack"u8 : "quicklist"u8,
            ItemType.Stream => "stream"u8,
            _ when item.Elements.IsSmall => "listpack"u8,
            ItemType.SortedSet => "skiplist"u8,
            _ => "hashtable"u8,
        });
    }
}
