using System.Buffers;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// A hash of each part of the replicated state. A snapshot that reads back with the digest of the state that it was taken from has lost
/// nothing. Unlike <see cref="StateChecksum"/>, a digest covers contents instead of results, and is neither stored nor sent.
/// </summary>
internal sealed class StateDigest
{
    private readonly SortedDictionary<string, ulong> _parts = new(StringComparer.Ordinal);

    /// <summary>The sum of the hashes of the items in each database, which does not depend on their order.</summary>
    private readonly ulong[] _databases = new ulong[2 * Databases.FirstStaged];

    /// <summary>Returns the digest of a whole state. Must be called on the replica's thread.</summary>
    public static StateDigest Of(KeyValueState state)
    {
        using var view = state.OpenView();
        var digest = new StateDigest();
        digest.AddMetadata(view);
        while (view.TryNext(out var items)) digest.AddItems(view.Database, items.Span);
        return digest;
    }

    /// <summary>Returns the hash of all parts of an item.</summary>
    public static ulong HashOf(Item item)
    {
        var hash = HashOf(item.Type, item.Key, item.Version, item.ExpireAt);
        if (item is CollectionItem collection)
            return Append(Append(hash, collection.Elements), collection.Index?.AuxiliaryElements ?? default);
        if (item is not RecordItem { Type: not ItemType.String } record) return Append(hash, item.Value);
        ReadOnlySpan<byte> page = record.Record.Value;
        while (Page.TryTake(ref page, out var key, out var value)) hash = Append(hash, key, value);
        return hash;
    }

    /// <summary>Continues a hash with another.</summary>
    public static ulong Append(ulong hash, ulong next) => Append(hash, [(long)next]);

    /// <summary>Begins the hash of an item.</summary>
    public static ulong HashOf(ItemType type, ReadOnlySpan<byte> key, LogIndex version, long expireAt) =>
        Append(Append(0, [(long)type, version.Value, expireAt]), key);

    /// <summary>Continues a hash with a value. A long one has the hash of its summary, see <see cref="BlockTail.Content"/>.</summary>
    public static ulong Append(ulong hash, ReadOnlySpan<byte> bytes) => XxHash3.HashToUInt64(
        bytes.Length < BlockTail.LengthMin ? bytes : BlockTail.Summarize(bytes.Length, Crc32C.Compute(bytes)), (long)hash);

    /// <summary>Continues a hash with an element. The key and the value of a long one count as one value.</summary>
    public static ulong Append(ulong hash, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        (long)key.Length + value.Length is var length && length < BlockTail.LengthMin
            ? Append(Append(hash, key), value)
            : Append(hash, BlockTail.Summarize(length, Crc32C.Append(Crc32C.Compute(key), value)));

    /// <summary>Adds everything except the items.</summary>
    public void AddMetadata(PointInTimeView view)
    {
        var (epoch, index) = view.Position;
        Add("position", view.Cluster.Value.ToByteArray(), index.Value, (long)epoch.Round, epoch.Ordinal, (long)epoch.Nonce, view.Timestamp);
        Add("feature level", [], view.Features.Level, view.Features.HasChecksum ? (long)view.Checksum.Value : 0);
        Add("servers", view.Registry.Encode());
        Add("command outcomes", Encode(view.Outcomes ?? OutcomesImage.After(view.Position)));
        foreach (var part in view.Parts) Add(part.Name, part.Encode(Features.Current).Span);
        foreach (var bytes in view.StagedBytes) AddStagedBytes(bytes);
        foreach (var (ordinal, session, id, buffer, received, deadline) in view.Uploads)
            AddUpload(ordinal, session, id, deadline, buffer.Length, buffer.AsSpan(0, received));

        Add("sessions", [], view.LastSessionId);
        foreach (var session in view.Sessions)
        {
            Add("sessions", [], session.Id, session.Ordinal.Ordinal, session.Incarnation, session.Low);
            foreach (var (sequence, results) in session.Results) Add("sessions", results.Span, sequence);
        }
    }

    /// <summary>Adds the next part of an incomplete staged record.</summary>
    public void AddStagedBytes(ReadOnlySpan<byte> bytes) => Add("incomplete staged record", bytes);

    public void AddUpload(ReplicaId ordinal, long session, long id, long deadline, int length, ReadOnlySpan<byte> received) =>
        Add("uploads", received, ordinal.Ordinal, session, id, deadline, length);

    public void AddItems(int database, ReadOnlySpan<Item> items)
    {
        foreach (var item in items) AddItem(database, HashOf(item));
    }

    /// <summary>Adds an item by its hash.</summary>
    public void AddItem(int database, ulong hash) => _databases[database] = unchecked(_databases[database] + hash);

    public void AddFile(DataFile file, ReadOnlySpan<byte> overrides)
    {
        Add(
            "data files", file.Live, file.Database, file.Id.Checkpoint.Value, (long)file.Id.Hash, file.Length, file.KeysOffset, file.Count,
            file.ItemBytes);
        Add("expiries", overrides, (long)file.Id.Hash);
    }

    /// <summary>Names the first part of the state in which two digests differ; null if they are equal.</summary>
    public string? FindDifference(StateDigest other)
    {
        foreach (var part in _parts.Keys.Concat(other._parts.Keys))
            if (_parts.GetValueOrDefault(part) != other._parts.GetValueOrDefault(part)) return part;

        var database = _databases.AsSpan().CommonPrefixLength(other._databases);
        return database == _databases.Length ? null
            : database < Databases.SystemDatabase ? $"keys of database {database}"
            : database == Databases.SystemDatabase ? "scripts and functions"
            : "staged data";
    }

    private static ulong Append(ulong hash, ReadOnlySpan<long> numbers) => Append(hash, MemoryMarshal.AsBytes(numbers));

    private static ulong Append(ulong hash, Tree elements)
    {
        for (var element = elements.First; element.IsFound; element.MoveNext()) hash = Append(hash, element.Key, element.Value);
        return hash;
    }

    private static ReadOnlySpan<byte> Encode(OutcomesImage outcomes)
    {
        var output = new ArrayBufferWriter<byte>();
        outcomes.WriteTo(output);
        return output.WrittenSpan;
    }

    private void Add(string part, ReadOnlySpan<byte> bytes, params ReadOnlySpan<long> numbers) =>
        _parts[part] = Append(Append(_parts.GetValueOrDefault(part), numbers), bytes);
}
