namespace AkkaKv.Core.State;

/// <summary>Compares byte strings by content, with a hash that clients cannot predict. A dictionary can be searched with a span.</summary>
internal sealed class KeyComparer(KeyHash hash) : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
{
    /// <summary>Sorts byte strings in ascending order.</summary>
    public static Comparison<byte[]> Order { get; } = static (left, right) => left.AsSpan().SequenceCompareTo(right);

    /// <inheritdoc cref="Order"/>
    public static IComparer<byte[]> Sorter { get; } = Comparer<byte[]>.Create(Order);

    public KeyHash Hash => hash;

    /// <summary>Creates an empty dictionary.</summary>
    public Dictionary<byte[], T>.AlternateLookup<ReadOnlySpan<byte>> NewMap<T>() =>
        new Dictionary<byte[], T>(this).GetAlternateLookup<ReadOnlySpan<byte>>();

    public bool Equals(byte[]? left, byte[]? right) => left.AsSpan().SequenceEqual(right);

    public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

    public int GetHashCode(byte[] key) => (int)hash.Compute(key);

    public int GetHashCode(ReadOnlySpan<byte> alternate) => (int)hash.Compute(alternate);

    public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
}
