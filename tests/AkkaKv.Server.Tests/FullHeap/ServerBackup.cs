using System.Text;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Server.Tests.FullHeap;

/// <summary>A server's backup, held in memory to compare it with another.</summary>
internal sealed class ServerBackup
{
    private const int ListedKeysMax = 10;

    private readonly List<ReadOnlyMemory<byte>> _chunks;
    private readonly StateDigest _digest = new();
    private readonly long _index;

    private ServerBackup(List<ReadOnlyMemory<byte>> chunks)
    {
        _chunks = chunks;
        _index = Read(Add).AppliedIndex.Value;
    }

    /// <summary>The names of the search indexes that were built.</summary>
    public List<string> BuiltIndexes { get; } = [];

    /// <summary>Returns null if the server has cancelled the backup for lack of memory.</summary>
    public static ServerBackup? TryTake(ServerUnderTest server)
    {
        using var client = server.Connect();
        var number = client.Require("BACKUP", "BEGIN").Text;
        var chunks = new List<ReadOnlyMemory<byte>>();
        for (var chunk = client.Request("BACKUP", "NEXT", number); !chunk.IsNull; chunk = client.Request("BACKUP", "NEXT", number))
        {
            if (chunk.IsError && chunk.Text.StartsWith("OOM", StringComparison.Ordinal)) return null;
            if (chunk.IsError) Assert.Fail(chunk.Text);
            chunks.Add(chunk.Bytes);
        }

        return new ServerBackup(chunks);
    }

    /// <summary>A key's version is the log index of its last write, so the message tells a late write from a lost one.</summary>
    public void AssertSameData(ServerBackup later)
    {
        if (_digest.FindDifference(later._digest) is not { } part) return;
        var (before, after) = (ListKeys(), later.ListKeys());
        Assert.Fail($"The {part} differ. Only at index {_index}: {string.Join(", ", before.Except(after).Take(ListedKeysMax))}. "
            + $"Only at index {later._index}: {string.Join(", ", after.Except(before).Take(ListedKeysMax))}.");
    }

    /// <summary>Servers log the progress of indexing at any time, so only the definitions of indexes are compared.</summary>
    private void Add(int database, Item item)
    {
        var isSystem = database == Databases.SystemDatabase;
        if (isSystem && IndexTable.Table.HasName(item.Key)) AddIndexes(((CollectionItem)item).Elements);
        else if (!isSystem || !IndexDebt.Table.HasName(item.Key)) _digest.AddItems(database, [item]);
    }

    private void AddIndexes(Tree table)
    {
        for (var cursor = table.First; cursor.IsFound; cursor.MoveNext())
        {
            var entry = new IndexEntry(cursor.Value);
            _digest.AddItem(Databases.SystemDatabase, StateDigest.Append(0, cursor.Key, entry.Shared));
            if (entry is { IsAlias: false, IsBuilding: false }) BuiltIndexes.Add(Encoding.Latin1.GetString(NameTree.At(cursor)));
        }
    }

    private List<string> ListKeys()
    {
        var keys = new List<string>();
        Read((database, item) => keys.Add($"{database}/{Encoding.Latin1.GetString(item.Key)} of version {item.Version.Value}"));
        return keys;
    }

    private KeyValueState Read(ItemSink onItem)
    {
        var reader = new SnapshotReader(loadsItems: false, onItem);
        foreach (var chunk in _chunks) reader.Append(chunk.Span);
        return reader.Complete();
    }
}
