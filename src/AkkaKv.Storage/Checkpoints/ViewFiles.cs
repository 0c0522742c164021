using AkkaKv.Core.State;

namespace AkkaKv.Storage.Checkpoints;

/// <summary>Writes all items of a view into new data files, for a checkpoint that shares no file with an earlier one.</summary>
internal static class ViewFiles
{
    /// <summary>Lists the files, and writes them along the way.</summary>
    /// <exception cref="ColdValueException">A value cannot be read.</exception>
    public static IEnumerable<DataFile> Write(PointInTimeView view, DataFileWriter writer, long fileBytesMax)
    {
        var hasItems = view.TryNext(out var items);
        while (hasItems)
        {
            var (database, count, bytes) = (view.Database, 0, 0L);
            var encoder = new DataFileEncoder(database, writer);
            while (hasItems && view.Database == database && count < DataFile.CountMax)
            {
                var item = items.Span[0];
                if (count > 0 && bytes + item.SnapshotBytes > fileBytesMax) break;
                encoder.Add(item);
                (count, bytes, items) = (count + 1, bytes + item.SnapshotBytes, items[1..]);
                hasItems = !items.IsEmpty || view.TryNext(out items);
            }

            var (keysOffset, live) = (encoder.Complete(), new byte[DataFile.BitmapBytesOf(count)]);
            for (var entry = 0; entry < count; entry++) live[entry / 8] |= (byte)(1 << (entry % 8));
            var id = new DataFileId(view.Position.Index, writer.Hash);
            var file = new DataFile(database, id, writer.Length, keysOffset, count, bytes, live);
            writer.Complete(file, encoder.Digest);
            yield return file;
        }
    }
}
