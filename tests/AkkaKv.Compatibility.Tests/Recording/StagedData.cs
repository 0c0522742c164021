using System.Buffers;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.RedisTypes.Streams;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;

namespace AkkaKv.Compatibility.Tests.Recording;

/// <summary>Sends the keys of a backup to a staging area. Unlike <c>restore</c>, it can pause in the middle of a record.</summary>
internal sealed class StagedData
{
    private const int ChunkBytes = 64 * 1024;

    private readonly ArrayBufferWriter<byte> _records = new();
    private readonly RawClient _client;
    private readonly string _id;

    /// <summary>An offset inside the second fragment of a collection.</summary>
    private int _middle;
    private int _sent;

    /// <summary>Opens an area that replaces the store's data.</summary>
    public StagedData(RawClient client, int id, string backup, string mode = "REPLACE")
    {
        (_client, _id) = (client, $"{id}");
        var writer = new RecordWriter((record, _) =>
        {
            if (record is [_, _, _, _, (byte)RecordKind.Elements, ..]) _middle = _records.WrittenCount + (record.Length / 2);
            _records.Write(record);
        })
        {
            Features = Fixture.Load(backup).Features,
        };
        var reader = new SnapshotReader(loadsItems: false, (database, item) =>
        {
            writer.Write(database, item);
            if (writer.Features.HasPatches && database < Limits.DatabasesMax) PatchAndRevert(writer, database, item);
        });
        reader.Append(File.ReadAllBytes(backup));
        reader.Complete();
        writer.Write(database: 2, OperationTable.Named("rpush"), RandomCommands.ArgumentsOf(["RPUSH", "staged-by-a-command", _id]));
        client.Require("STAGE", "BEGIN", _id, mode);
    }

    public void SendUpToTheMiddleOfACollection() => SendUpTo(_middle);

    /// <summary>Sends the remaining records, and commits them.</summary>
    public void Commit(params string[] options)
    {
        SendUpTo(_records.WrittenCount);
        _client.Require(["STAGE", "COMMIT", _id, $"{_sent}", $"{Crc32C.Compute(_records.WrittenSpan)}", .. options]);
    }

    /// <summary>Patches a staged key to a smaller version and back, so that the log has every kind of edit.</summary>
    private static void PatchAndRevert(RecordWriter writer, int database, Item item)
    {
        Item smaller = item is CollectionItem { Elements.Count: > 1 } collection
            ? new CollectionItem(
                item.Key.ToArray(), 0, item.Type, collection.Elements.First.Remove(),
                collection.Index is StreamMetadata metadata ? metadata with { Groups = default } : null, item.Version, item.ExpireAt)
            : new StringItem(item.Key, item.Value[..(item.Value.Length * 7 / 8)], item.Version, item.ExpireAt);
        if (ItemDiff.Between(smaller, item) is not { } back) return;
        if (ItemDiff.Between(item, smaller) is { } forth) Patch(forth.Edits);
        else writer.Write(database, smaller);
        Patch(back.Edits);

        void Patch(IEnumerable<PatchEdit> edits)
        {
            writer.BeginPatch(database, item, edits);
            while (writer.HasFragments) writer.WriteFragment();
        }
    }

    private void SendUpTo(int end)
    {
        while (_sent < end)
        {
            var chunk = Encoding.Latin1.GetString(_records.WrittenSpan[_sent..Math.Min(end, _sent + ChunkBytes)]);
            _sent = (int)_client.Require("STAGE", "APPEND", _id, $"{_sent}", chunk).Integer;
        }
    }
}
