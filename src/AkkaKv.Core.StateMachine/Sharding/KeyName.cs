using AkkaKv.Core.State;

namespace AkkaKv.Core.Sharding;

/// <summary>Identifies a key of a shard.</summary>
/// <param name="Hash">The <see cref="Item.Hash"/> of the key.</param>
internal readonly record struct KeyName(int Database, uint Hash, byte[] Key)
{
    /// <summary>Compares names, and lets a dictionary find the name of an item without copying its key.</summary>
    public static IEqualityComparer<KeyName> Comparer { get; } = new NameComparer();

    public static KeyName Of(int database, Item item) => new(database, (uint)item.Hash, item.KeyArray ?? item.Key.ToArray());

    public bool Equals(KeyName other) => Database == other.Database && Key.AsSpan().SequenceEqual(other.Key);

    public override int GetHashCode() => (int)Hash;

    private sealed class NameComparer : IEqualityComparer<KeyName>, IAlternateEqualityComparer<(int Database, Item Item), KeyName>
    {
        public bool Equals(KeyName x, KeyName y) => x.Equals(y);

        public int GetHashCode(KeyName obj) => obj.GetHashCode();

        public bool Equals((int Database, Item Item) alternate, KeyName other) =>
            alternate.Database == other.Database && alternate.Item.Key.SequenceEqual(other.Key);

        public int GetHashCode((int Database, Item Item) alternate) => (int)alternate.Item.Hash;

        public KeyName Create((int Database, Item Item) alternate) => Of(alternate.Database, alternate.Item);
    }
}
