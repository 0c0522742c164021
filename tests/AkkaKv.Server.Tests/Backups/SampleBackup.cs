using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Backups;

internal static class SampleBackup
{
    /// <summary>Returns a backup of a store with one value of random bytes.</summary>
    public static byte[] Of(ClusterId store, int valueBytes = 10, int database = 0)
    {
        var (state, value) = (new KeyValueState(store), new byte[valueBytes]);
        new Random(1).NextBytes(value);
        state.Restore(new LogPosition(new Epoch(1, 0, 1), new LogIndex(1)), 1, StoreRegistry.Empty, 0, [], null);
        state.OpenForRestore(database).TryRestore("key"u8.ToArray(), value, new LogIndex(1), Item.NoExpiry);

        using var view = state.OpenView();
        var bytes = new ArrayBufferWriter<byte>();
        PointInTimeBackup.WriteSnapshot(view, bytes.Write);
        return bytes.WrittenSpan.ToArray();
    }

    public static long Write(this BackupLocation target, byte[] backup) => target.Write(
        sink => Array.ForEach([.. backup.Chunk(50_000)], chunk => sink(chunk)), BackupFile.RequireAllSlots).Length;
}
