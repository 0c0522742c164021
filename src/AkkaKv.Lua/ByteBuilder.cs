namespace AkkaKv.Lua;

/// <summary>Accumulates the bytes of a new string. Memory is charged to the meter before it is allocated.</summary>
internal struct ByteBuilder(Meter meter)
{
    private byte[] _bytes = [];

    public int Length { get; private set; }

    /// <summary>The memory of the buffer.</summary>
    public readonly int Capacity => _bytes.Length;

    public void Add(byte value)
    {
        if (Length == _bytes.Length) Grow(1);
        _bytes[Length++] = value;
    }

    public void Add(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Extend(bytes.Length));
        meter.Charge(1 + (bytes.Length >> 4));
    }

    /// <summary>Extends the string by <paramref name="count"/> bytes and returns them for the caller to fill.</summary>
    public Span<byte> Extend(int count)
    {
        if (count > _bytes.Length - Length) Grow(count);
        Length += count;
        return _bytes.AsSpan(Length - count, count);
    }

    /// <summary>
    /// Returns the accumulated bytes as a string. The string takes over the buffer, so the builder must not be used again.
    /// </summary>
    public readonly LuaString ToLuaString() => Length == 0 ? LuaString.Empty : meter.Wrap(_bytes, Length);

    private void Grow(int count)
    {
        var capacity = Math.Max(Math.Max(16L, Length + (long)count), Math.Min(2L * _bytes.Length, Array.MaxLength));
        meter.BytesLeft += _bytes.Length;
        var bytes = meter.NewBytes(capacity);
        if (meter.IsInHost) meter.HostBytes -= _bytes.Length;
        _bytes.AsSpan(0, Length).CopyTo(bytes);
        _bytes = bytes;
    }
}
