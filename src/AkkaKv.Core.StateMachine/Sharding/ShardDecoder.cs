using System.Collections.Immutable;
using AkkaKv.Core.Staging;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// Reads what <see cref="ShardEncoder"/> writes. The bytes may come from a client, so every method returns null unless the result is
/// consistent: each slot has an owner, and each shard that is named has a listing with a server.
/// </summary>
internal sealed class ShardDecoder(byte[] bytes)
{
    /// <summary>The longest host name that DNS allows.</summary>
    private const int HostBytesMax = 253;

    /// <summary>The highest version or generation. It leaves room to increment them.</summary>
    private const long CounterMax = long.MaxValue / 2;

    private int _offset;
    private bool _isValid = true;

    public static ShardListing? DecodeListing(ReadOnlySpan<byte> bytes) => Decode(bytes, static decoder => decoder.Listing());

    public static ShardDirectory? DecodeDirectory(ReadOnlySpan<byte> bytes) => Decode(bytes, static decoder => decoder.Directory());

    public static ShardState? DecodeState(ReadOnlySpan<byte> bytes) => Decode(bytes, static decoder => decoder.State());

    private static T? Decode<T>(ReadOnlySpan<byte> bytes, Func<ShardDecoder, T> read)
        where T : class
    {
        var decoder = new ShardDecoder(bytes.ToArray());
        var result = read(decoder);
        return decoder._isValid && decoder._offset == bytes.Length ? result : null;
    }

    private ShardState State()
    {
        var directory = Directory();
        var last = directory.Shards.Length - 1;
        var state = new ShardState(Int(last), directory)
        {
            Revision = Number(),
            Leftover = Slots(),
            SlotsChangedAt = new LogIndex(Number()),
            Problem = Text(),
            LastImports = ImmutableSortedDictionary<int, long>.Empty
                .SetItems(List(0, ShardDirectory.ShardsMax, () => KeyValuePair.Create(Int(ShardDirectory.ShardsMax), Number()))),
            Outgoing = Flag() ? Move(last) : null,
            Incoming = Flag() ? new(Int(last), Number(), Slots(), Flag()) : null,
            Definitions = new(Number(), Number()) { Offered = Number(), LocalLoads = Number() },
        };
        if (_offset == bytes.Length) return state;

        var deferred = List(0, last, () => Move(last));
        _isValid &= deferred.All(static move => move.IsDecided);
        return state with
        {
            Deferred = state.Deferred.SetItems(deferred.Select(static move => KeyValuePair.Create(move.Target, move))),
            IndexOffset = Number(),
            IsSuspended = Flag(),
        };
    }

    private OutgoingMove Move(int lastShard) =>
        new(Number(), Int(lastShard), Slots(), (MovePhase)Int((int)MovePhase.Aborted)) { ReleasedAt = Number(), Generation = Number() };

    private ShardDirectory Directory()
    {
        var (deployment, shards) = (Id(), List(1, ShardDirectory.ShardsMax, Listing));
        var last = shards.Length - 1;
        var directory = new ShardDirectory(
            deployment, shards, Map(last), new MovePlan(Number(), Map(last), List(0, last, () => Int(last)), Number()));
        _isValid &= directory.Plan.BytesPerSecond >= MovePlan.BytesPerSecondMin && shards is [{ IsRemoved: false, HasJoined: true }, ..]
            && !directory.Plan.Draining.Contains(0);
        return directory;
    }

    private ShardListing Listing() => new(Id(), List(1, Limits.ReplicasMax, Server)) { Version = Number(), IsRemoved = Flag() };

    private ShardServer Server() => new(Int(int.MaxValue), Host(), Int(ushort.MaxValue), Host(), Int(ushort.MaxValue)) { IsDown = Flag() };

    private SlotMap Map(int lastShard)
    {
        var end = 0;
        var ranges = List(1, HashSlot.Count, () =>
        {
            var range = new SlotRange(end, Int(HashSlot.Count - 1), new SlotOwner(Int(lastShard), Number()));
            _isValid &= range.First <= range.Last;
            end = range.Last + 1;
            return range;
        });
        _isValid &= end == HashSlot.Count;
        return new SlotMap(ranges);
    }

    private ImmutableArray<T> List<T>(int min, int max, Func<T> read)
    {
        var (count, items) = (Int(max), ImmutableArray.CreateBuilder<T>());
        _isValid &= count >= min;
        while (_isValid && items.Count < count) items.Add(read());
        return items.ToImmutable();
    }

    private SlotSet Slots()
    {
        var slots = SlotSet.Parse(Text());
        _isValid &= slots is not null;
        return slots ?? SlotSet.Empty;
    }

    /// <summary>A host appears in errors and in CLUSTER NODES, so it must consist of visible ASCII characters.</summary>
    private string Host()
    {
        var host = Text();
        _isValid &= host.Length is > 0 and <= HostBytesMax && !host.AsSpan().ContainsAnyExceptInRange('!', '~');
        return host;
    }

    private string Text() => BoundedText.Utf8(Bytes(Int(int.MaxValue)), SlotSet.TextBytesMax);

    private ClusterId Id() => Bytes(16) is { IsEmpty: false } id ? new(new Guid(id, bigEndian: true)) : default;

    private ReadOnlySpan<byte> Bytes(int count)
    {
        _isValid &= count <= bytes.Length - _offset;
        if (!_isValid) return default;
        _offset += count;
        return bytes.AsSpan(_offset - count, count);
    }

    private bool Flag() => Int(1) == 1;

    private int Int(int max) => (int)Number(Math.Max(0, max));

    private long Number(long max = CounterMax)
    {
        ReadOnlySpan<byte> rest = bytes.AsSpan(_offset);
        _isValid &= RecordFormat.TryRead(ref rest, out var number, max);
        _offset = bytes.Length - rest.Length;
        return _isValid ? number : 0;
    }
}
