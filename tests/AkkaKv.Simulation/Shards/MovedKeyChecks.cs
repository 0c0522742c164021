using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.Shards;

/// <summary>
/// Checks I17 for each move, whether or not a client reads its keys: when the target begins to serve the slots, it shows exactly the keys
/// that the source had when it released them, less those that have expired at either shard.
/// </summary>
internal sealed class MovedKeyChecks
{
    private readonly Dictionary<(int Source, long Number), (List<(int Database, Item Item)> Items, long Timestamp)> _released = [];

    /// <summary>The number of moves that have been completed.</summary>
    public int Moves { get; private set; }

    /// <summary>The number of keys that those moves carried.</summary>
    public int Keys { get; private set; }

    /// <summary>The type of the key of each patch that was sent when its target could accept it.</summary>
    public List<ItemType> Patches { get; } = [];

    /// <summary>Called when a call arrives at a shard.</summary>
    public void OnCall(KeyValueState? data, OwnedRequest request)
    {
        if (OperationTable.Find(request.Arguments) is not ShardAppend || !RespNumber.TryParse(request[4].Span, out var offset)) return;
        Patches.AddRange(PatchReader.PatchesIn(data?.Staging.Area, offset, request[5].Span).Select(static patch => patch.Type.Code));
    }

    /// <summary>Called in the middle of an entry, just after the request that changed the state of the shard.</summary>
    public void OnChanged(KeyValueState data, ShardState before, long timestamp)
    {
        var after = data.Shard!;
        if (after.Outgoing is { Phase: MovePhase.Released } released && before.Outgoing?.Phase != MovePhase.Released)
            _released.Add((after.Id, released.Number), (ItemsIn(data, released.Slots), timestamp));
        if (before.Incoming is not { } move || after.Incoming is not null || !_released.Remove((move.Source, move.Number), out var source))
            return;

        var expected = Describe(source.Items, Math.Max(source.Timestamp, timestamp));
        var actual = Describe(ItemsIn(data, move.Slots), timestamp);
        if (actual.Except(expected).FirstOrDefault() is { } extra)
            throw new SafetyViolationException($"I17: shard {after.Id} receives {extra}, which shard {move.Source} no longer had");
        if (expected.Except(actual).FirstOrDefault() is { } missing)
            throw new SafetyViolationException($"I17: shard {after.Id} does not receive {missing} from shard {move.Source}");
        (Moves, Keys) = (Moves + 1, Keys + actual.Count);
    }

    private static List<(int Database, Item Item)> ItemsIn(KeyValueState data, SlotSet slots)
    {
        var (found, items) = (new List<(int, Item)>(), new List<Item>());
        for (var database = 0; database < Limits.DatabasesMax; database++, items.Clear())
        {
            data.TableOf(database)?.Scan(cursor: 0, int.MaxValue, timestamp: 0, items, ItemAccess.Copy);
            foreach (var item in items)
                if (slots.Contains(HashSlot.Of(item.Key))) found.Add((database, item));
        }

        return found;
    }

    private static List<string> Describe(List<(int Database, Item Item)> items, long timestamp) =>
    [
        .. items.Where(found => found.Item.AsOf(timestamp) is not null).Select(found =>
            $"'{Encoding.ASCII.GetString(found.Item.Key)}' of database {found.Database} with expiry {found.Item.ExpireAt} and value "
            + Describe(found.Item, timestamp)),
    ];

    private static string Describe(Item item, long timestamp)
    {
        if (item is not CollectionItem collection) return Encoding.ASCII.GetString(item.Value);
        var text = new StringBuilder(item.Type.ToString());
        foreach (var tree in new[] { collection.Elements, collection.Index?.AuxiliaryElements ?? default })
        {
            for (var cursor = tree.First; cursor.IsFound; cursor.MoveNext())
            {
                var hasExpired = item.Type == ItemType.Hash
                    && !HashValue.Of(collection.Elements, collection.Index, timestamp).Find(NameTree.In(cursor.Key)).IsFound;
                if (!hasExpired) text.Append($" {Convert.ToHexString(cursor.Key)}:{Convert.ToHexString(cursor.Value)}");
            }
        }

        return text.ToString();
    }
}
