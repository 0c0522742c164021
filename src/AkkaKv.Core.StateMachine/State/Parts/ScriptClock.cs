using System.Buffers.Binary;

namespace AkkaKv.Core.State;

/// <summary>The time that scripts read with TIME. A rollback does not undo it.</summary>
internal sealed class ScriptClock : IStatePart
{
    /// <summary>While <see cref="IsSetBack"/>, the last time of a script that acquires no lock; otherwise 0.</summary>
    private long _lastAfterReset;

    public SnapshotBlock Block => SnapshotBlock.ScriptTime;

    public string Name => "time of scripts";

    /// <summary>The latest time that a script has read, in Unix microseconds; 0 if none has since feature level 6.</summary>
    public long Last { get; set; }

    /// <summary>True from <see cref="SetBack"/> until a script finds that the timestamp has passed <see cref="Last"/>.</summary>
    public bool IsSetBack => Volatile.Read(ref _lastAfterReset) > 0;

    /// <summary>
    /// Returns the time of a script, in Unix microseconds. From level 6 it is later than that of every earlier script, also within one
    /// entry, which fencing tokens rely on (rule R32). A script takes over a microsecond, so this stays close to the timestamp.
    /// </summary>
    /// <param name="timestamp">The timestamp of the entry, in Unix milliseconds.</param>
    /// <param name="features">The rules of the entry.</param>
    /// <param name="isForToken">True if the result becomes a fencing token, which grows even across <see cref="SetBack"/>.</param>
    public long Next(long timestamp, Features features, bool isForToken)
    {
        if (!features.HasUniqueScriptTime) return timestamp * 1000;
        if (Math.Max(timestamp * 1000, _lastAfterReset + 1) > Last) _lastAfterReset = 0;
        if (IsSetBack && !isForToken) return _lastAfterReset = Math.Max(timestamp * 1000, _lastAfterReset + 1);
        return Last = Math.Max(timestamp * 1000, Last + 1);
    }

    /// <summary>Lets scripts read an earlier time again, because the timestamp has been reset (rule R14).</summary>
    public void SetBack(long timestamp) => _lastAfterReset = timestamp * 1000 < Last ? timestamp * 1000 : 0;

    public PartEncoder? Capture()
    {
        var bytes = new byte[(IsSetBack ? 2 : 1) * sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, Last);
        if (IsSetBack) BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(sizeof(long)), _lastAfterReset);
        return Last == 0 ? null : _ => bytes;
    }

    public bool TryLoad(ReadOnlySpan<byte> bytes, Features features, LogIndex last)
    {
        if (!features.HasUniqueScriptTime || bytes.Length < sizeof(long)) return false;
        Last = bytes.TakeInt64();
        if (features.CorrectsTime && bytes.Length == sizeof(long)) _lastAfterReset = bytes.TakeInt64();
        return bytes.IsEmpty && _lastAfterReset >= 0;
    }
}
