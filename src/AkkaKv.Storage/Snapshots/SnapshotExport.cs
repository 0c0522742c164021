using AkkaKv.Core;
using AkkaKv.Storage.Checkpoints;

namespace AkkaKv.Storage.Snapshots;

/// <summary>A snapshot as it is sent to another server: its content, and then its data files as they are. Not thread-safe.</summary>
internal sealed class SnapshotExport : IDisposable
{
    private readonly SnapshotFileReader _manifest;

    /// <summary>The offset of each data file.</summary>
    private readonly List<long> _starts = [];

    private (int Number, DataFileReader Reader)? _open;

    /// <param name="manifest">Is disposed with the export, or at once if it is damaged.</param>
    /// <exception cref="DamagedDataException">The manifest is corrupt.</exception>
    /// <exception cref="ExternalValuesException">The snapshot must not be sent.</exception>
    public SnapshotExport(SnapshotFileReader manifest)
    {
        (_manifest, Length) = (manifest, manifest.Length);
        try
        {
            foreach (var file in manifest.DataFiles)
            {
                if (file.HasExternalValues) throw new ExternalValuesException();
                _starts.Add(Length);
                Length += file.Length;
            }
        }
        catch
        {
            manifest.Dispose();
            throw;
        }
    }

    public LogPosition Position => _manifest.Position;

    public long Length { get; }

    /// <returns>The number of bytes read, which is less than requested only at the end.</returns>
    /// <exception cref="DamagedDataException">A file is missing or corrupt.</exception>
    public int Read(long offset, Span<byte> destination)
    {
        var total = _manifest.Read(offset, destination);
        while (total < destination.Length && offset + total < Length)
        {
            var found = _starts.BinarySearch(offset + total);
            var number = found >= 0 ? found : ~found - 1;
            var within = offset + total - _starts[number];
            var count = (int)Math.Min(destination.Length - total, _manifest.DataFiles[number].Length - within);
            ReaderOf(number).Read(within, destination.Slice(total, count));
            total += count;
        }

        return total;
    }

    public void Dispose()
    {
        _open?.Reader.Dispose();
        _manifest.Dispose();
    }

    private DataFileReader ReaderOf(int number)
    {
        if (_open is { } open && open.Number == number) return open.Reader;
        var reader = _manifest.Open(_manifest.DataFiles[number]);
        _open?.Reader.Dispose();
        _open = (number, reader);
        return reader;
    }
}
