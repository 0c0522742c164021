using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Server.Commands.Shards;

namespace AkkaKv.Server.Commands.Transfer;

/// <summary>Copies the keys of some slots from a backup into the empty store that replaces a lost shard.</summary>
internal sealed class ShardFilling : IDisposable
{
    private readonly string _file;
    private readonly StoreClient _store;
    private readonly TextWriter _output;
    private readonly FileStream _content;

    /// <summary>Verifies that the backup is whole, has some of the slots, and fits. It changes nothing.</summary>
    /// <exception cref="IOException">It does not.</exception>
    public ShardFilling(string file, SlotSet slots, StoreClient store, TextWriter output)
    {
        (_file, _store, _output, _content) = (file, store, output, BackupFile.Open(file));
        try
        {
            Verify(slots);
        }
        catch
        {
            _content.Dispose();
            throw;
        }
    }

    /// <param name="slots">The slots that the store has received.</param>
    public void Fill(int shard, SlotSet slots)
    {
        using var staging = StagingClient.Begin([_store.Server], StagingMode.IntoEmpty);
        var backup = Read("Restoring", slots, staging.Add);
        _output.WriteLine($"Restored {staging.Commit(holdExpiry: false)} keys into shard {shard} from the data {backup.Origin}.");
        if (slots.Except(backup.Slots) is { IsEmpty: false } missing)
            _output.WriteLine($"The backup lacks the slots {ShardText.FormatRanges(missing)}, which are now empty.");
    }

    public void Dispose() => _content.Dispose();

    private void Verify(SlotSet slots)
    {
        if (!_content.CanSeek)
            throw new IOException($"--from needs a regular file, not a pipe. {StagingClient.Unchanged}");
        var needed = 0L;
        var backup = Read("Verifying", slots, (_, item) => needed += item.MemoryBytes);
        if (!slots.IsEmpty && slots.Intersect(backup.Slots).IsEmpty)
            throw new IOException($"The backup holds the data {backup.Origin}, and none of the shard's slots. {StagingClient.Unchanged}");
        if (_store.ReadMemory() is { Max: > 0 and var max } && needed > max)
        {
            throw new IOException(
                $"The shard's keys need {TextTable.FormatBytes(needed)}, but max-memory is {TextTable.FormatBytes(max)}. "
                + $"{StagingClient.Unchanged} Raise max-memory.");
        }
    }

    private BackupContent Read(string activity, SlotSet slots, Action<int, Item> onItem)
    {
        _content.Position = 0;
        var progress = new ProgressReporter(_output, activity, ProgressReporter.Bytes, _content.Length);
        return BackupFile.ReadItems(_file, _content, (database, item, _) =>
        {
            if (database != Databases.ScriptDatabase && slots.Contains(HashSlot.Of(item.Key)))
                onItem(database, item);
        }, progress);
    }
}
