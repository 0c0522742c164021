using System.Buffers.Binary;

namespace AkkaKv.Core.State;

/// <summary>A part of the state that is one positive number, or 0 in a new state.</summary>
/// <param name="existsAt">Tells whether a feature level has the part.</param>
internal sealed class NumberPart(SnapshotBlock block, string name, Func<Features, bool> existsAt) : IStatePart
{
    private long _value;

    public SnapshotBlock Block => block;

    public string Name => name;

    /// <summary>May be read from any thread.</summary>
    public long Value
    {
        get => Volatile.Read(ref _value);
        set => Volatile.Write(ref _value, value);
    }

    public PartEncoder? Capture()
    {
        if (_value == 0) return null;
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, _value);
        return _ => bytes;
    }

    public bool TryLoad(ReadOnlySpan<byte> bytes, Features features, LogIndex last)
    {
        Value = existsAt(features) && bytes.Length == sizeof(long) ? bytes.TakeInt64() : 0;
        return Value > 0;
    }
}
