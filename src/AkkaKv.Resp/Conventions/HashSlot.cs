using System.Globalization;

namespace AkkaKv.Resp;

/// <summary>Maps keys to the hash slots of the Redis Cluster protocol.</summary>
internal static class HashSlot
{
    public const int Count = 16384;

    /// <summary>The remainders of CRC-16/XMODEM (polynomial 0x1021) for each byte.</summary>
    private static readonly ushort[] Remainders = [.. Enumerable.Range(0, 256).Select(RemainderOf)];

    /// <summary>For each slot, the smallest positive number whose digits hash to it.</summary>
    private static readonly Lazy<int[]> Tags = new(FindTags);

    /// <summary>Returns the slot of a key or shard channel.</summary>
    public static int Of(ReadOnlySpan<byte> key)
    {
        var remainders = Remainders;
        var crc = 0;
        foreach (var next in TagOf(key) is { IsEmpty: false } tag ? tag : key) crc = (crc << 8) ^ remainders[(byte)(crc >> 8) ^ next];
        return crc & (Count - 1);
    }

    /// <summary>Returns a hash tag, without its braces, that puts a key into a slot.</summary>
    public static string TagFor(int slot) => Tags.Value[slot].ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns the bytes between the first <c>{</c> and the next <c>}</c>. If there are any, they alone decide the slot.</summary>
    public static ReadOnlySpan<byte> TagOf(ReadOnlySpan<byte> key)
    {
        var start = key.IndexOf((byte)'{') + 1;
        return start > 0 && key[start..].IndexOf((byte)'}') is > 0 and var length ? key.Slice(start, length) : default;
    }

    private static int[] FindTags()
    {
        var tags = new int[Count];
        Span<byte> digits = stackalloc byte[RespNumber.DigitsMax];
        for (var (number, missing) = (1, Count); missing > 0; number++)
        {
            number.TryFormat(digits, out var length, provider: CultureInfo.InvariantCulture);
            ref var tag = ref tags[Of(digits[..length])];
            if (tag == 0) (tag, missing) = (number, missing - 1);
        }

        return tags;
    }

    private static ushort RemainderOf(int value)
    {
        value <<= 8;
        for (var bit = 0; bit < 8; bit++) value = (value << 1) ^ ((value & 0x8000) != 0 ? 0x1021 : 0);
        return (ushort)value;
    }
}
