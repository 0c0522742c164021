using System.Buffers.Binary;

namespace AkkaKv.Core.State;

/// <summary>The time that scripts read with TIME. It is never rolled back.</summary>
internal sealed class ScriptClock : IStatePart
{
    public SnapshotBlock Block => SnapshotBlock.ScriptTime;

    public string Name => "time of scripts";

    /// <summary>The last time that a script has read, in Unix microseconds; 0 if none has since feature level 6.</summary>
    public long Last { get; set; }

    /// <summary>
    /// Returns the time of a script, in Unix microseconds. From level 6 it is later than that of every earlier script, also within one
    /// entry, which fencing tokens rely on (rule R32). A script takes over a microsecond, so this stays close to the timestamp.
    /// </summary>
    /// <param name="timestamp">The timestamp of the entry, in Unix milliseconds.</param>
    /// <param name="features">The rules of the entry.</param>
    public long Next(long timestamp, Features features) =>
        features.HasUniqueScriptTime ? Last = Math.Max(timestamp * 1000, Last + 1) : timestamp * 1000;

    public PartEncoder? Capture()
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, Last);
        return Last == 0 ? null : _ => bytes;
    }

    public bool TryLoad(ReadOnlySpan<byte> bytes, Features features, LogIndex last)
    {
        if (!features.HasUniqueScriptTime || bytes.Length != sizeof(long)) return false;
        Last = bytes.TakeInt64();
        return true;
    }
}
