using System.Buffers.Binary;

namespace AkkaKv.Core.State;

/// <summary>The time of the last verified backup. It describes the store and not its data, so a restore leaves it alone.</summary>
internal sealed class BackupTime : IStatePart
{
    private long _last;

    public SnapshotBlock Block => SnapshotBlock.BackupTime;

    public string Name => "time of the last backup";

    /// <summary>Unix milliseconds; 0 if no backup has been recorded. May be read from any thread.</summary>
    public long Last
    {
        get => Volatile.Read(ref _last);
        set => Volatile.Write(ref _last, value);
    }

    public PartEncoder? Capture()
    {
        if (_last == 0) return null;
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, _last);
        return _ => bytes;
    }

    public bool TryLoad(ReadOnlySpan<byte> bytes, Features features, LogIndex last)
    {
        Last = features.HasBackupTime && bytes.Length == sizeof(long) ? bytes.TakeInt64() : 0;
        return Last > 0;
    }
}
