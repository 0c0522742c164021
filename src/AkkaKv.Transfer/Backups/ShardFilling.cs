using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Transfer;

/// <summary>Copies the keys of some slots from a backup into the empty store that replaces a lost shard.</summary>
internal sealed class ShardFilling(BackupLocation source, ShardClient store, TextWriter output) : IDisposable
{
    public const string SeriesAdvice =
        "To make a backup with all slots from a series, run `akkakv backup FILE --from SERIES --until TIME`.";

    private readonly Stream _content = source.Open();

    /// <summary>Verifies that the backup is whole, has the slots, and fits. It changes nothing.</summary>
    /// <param name="acceptsLoss">True if the backup may lack some of the slots.</param>
    /// <param name="ignoresClock">True to skip the <see cref="ClockCheck"/>.</param>
    /// <exception cref="IOException">It does not.</exception>
    public void Verify(SlotSet slots, bool acceptsLoss, bool ignoresClock)
    {
        if (!_content.CanSeek)
            throw new StoreUnchangedException($"--from needs a regular file, not a pipe. {StagingClient.Unchanged}");
        var needed = 0L;
        var backup = Read("Verifying", slots, (_, item) => needed += item.MemoryBytes);
        if (!acceptsLoss && slots.Except(backup.Slots) is { IsEmpty: false } missing)
        {
            throw new StoreUnchangedException(
                $"The backup holds the data {backup.Origin}, and lacks the slots {TextFormat.Ranges(missing)}. "
                + $"{StagingClient.Unchanged} Use another backup, or add --empty to give up their keys. {SeriesAdvice}");
        }

        if (store.ReadMemory() is { Max: > 0 and var max, Setting: var setting } && needed > max)
        {
            throw new StoreUnchangedException(
                $"The shard's keys need {TextFormat.Bytes(needed)}, but {setting} is {TextFormat.Bytes(max)}. "
                + $"{StagingClient.Unchanged} Raise {setting}.");
        }

        if (!ignoresClock)
            ClockCheck.AwaitTimeOf(backup, store.Servers, output);
    }

    /// <param name="slots">The slots that the store has received.</param>
    public void Fill(int shard, SlotSet slots)
    {
        using var staging = StagingClient.Begin([.. store.Servers], StagingMode.IntoEmpty);
        var backup = Read("Restoring", slots, staging.Add);
        output.WriteLine($"Restored {staging.Commit(holdExpiry: false)} keys into shard {shard} from the data {backup.Origin}.");
        if (slots.Except(backup.Slots) is { IsEmpty: false } missing)
            output.WriteLine($"The backup lacks the slots {TextFormat.Ranges(missing)}, which are now empty.");
    }

    public void Dispose() => _content.Dispose();

    private BackupContent Read(string activity, SlotSet slots, Action<int, Item> onItem)
    {
        _content.Position = 0;
        var progress = new ProgressReporter(output, activity, ProgressReporter.Bytes, _content.Length);
        return BackupFile.ReadItems(source.Path, _content, (database, item, _) =>
        {
            if (database != Databases.SystemDatabase && slots.Contains(HashSlot.Of(item.Key)))
                onItem(database, item);
        }, progress);
    }
}
