using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Resp;

namespace AkkaKv.Core.State;

/// <summary>A part of the state that is one immutable object, which commands replace and any thread may read.</summary>
/// <param name="undoLog">Rolls changes back with their transaction or script; null if they stay.</param>
internal abstract class ValuePart<T>(SnapshotBlock block, string name, UndoLog? undoLog) : IStatePart
    where T : class
{
    private T? _value;
    private T? _published;

    public SnapshotBlock Block => block;

    public string Name => name;

    /// <summary>The value that commands in the log see; null in a new state.</summary>
    public T? Value
    {
        get => _value;
        set
        {
            var old = _value;
            if (undoLog is { IsRecording: true }) undoLog.Record(() => _value = old);
            _value = value;
        }
    }

    /// <summary>The value as of the last applied request. May be read from any thread.</summary>
    public T? Published => Volatile.Read(ref _published);

    /// <summary>Makes the value visible to other threads.</summary>
    public void Publish()
    {
        if (!ReferenceEquals(_value, _published)) Volatile.Write(ref _published, _value);
    }

    /// <summary>Sets and publishes the value outside any entry.</summary>
    public void Reset(T? value) => _value = _published = value;

    public PartEncoder? Capture() => _value is { } value && !IsInitial(value) ? features => Encode(value, features) : null;

    public bool TryLoad(ReadOnlySpan<byte> bytes, Features features, LogIndex last)
    {
        Reset(Decode(bytes, features));
        return _value is not null;
    }

    /// <summary>Returns true if a value means the same as none. Snapshots then have no block for it.</summary>
    protected virtual bool IsInitial(T value) => false;

    protected abstract byte[] Encode(T value, Features features);

    /// <summary>Returns null if the bytes are malformed, or if the level lacks the part.</summary>
    protected abstract T? Decode(ReadOnlySpan<byte> bytes, Features features);
}

internal sealed class UsersPart(UndoLog undoLog) : ValuePart<UserList>(SnapshotBlock.Users, "users", undoLog)
{
    protected override byte[] Encode(UserList value, Features features) =>
        features.HasStructuredUsers ? UserCodec.Encode(value) : Encoding.Latin1.GetBytes(value.ToString());

    protected override UserList? Decode(ReadOnlySpan<byte> bytes, Features features) =>
        features.HasStructuredUsers ? UserCodec.Decode(bytes) : LegacyUserText.Decode(BoundedText.Latin1(bytes, BoundedText.BytesMax));
}

internal sealed class SettingsPart(UndoLog undoLog) : ValuePart<ClusterSettings>(SnapshotBlock.Settings, "settings", undoLog)
{
    protected override bool IsInitial(ClusterSettings value) => value.IsDefault;

    protected override byte[] Encode(ClusterSettings value, Features features) => Encoding.ASCII.GetBytes(value.ToString());

    protected override ClusterSettings? Decode(ReadOnlySpan<byte> bytes, Features features) =>
        features.HasClusterSettings ? ClusterSettings.Parse(BoundedText.Ascii(bytes, BoundedText.BytesMax), features) : null;
}

/// <summary>
/// The store's place in a deployment: its slots, its moves and the directory of shards. It needs no rollback, because a transaction or
/// script can only raise the version of the definitions, and the other shards then receive the same definitions again.
/// </summary>
internal sealed class ShardPart(StagingState staging) : ValuePart<ShardState>(SnapshotBlock.Shard, "shard state", undoLog: null)
{
    protected override byte[] Encode(ShardState value, Features features) => ShardEncoder.Encode(value);

    protected override ShardState? Decode(ReadOnlySpan<byte> bytes, Features features) =>
        features.HasShards && ShardDecoder.DecodeState(bytes) is { } shard && (shard.Incoming is null || staging.Area is not null)
            ? shard
            : null;
}
