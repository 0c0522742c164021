using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Replication;

namespace AkkaKv.Core.Tests.State;

/// <summary>A full heap has no room for a second copy of a long value while a snapshot is read.</summary>
[Trait("Speed", "Slow")]
public sealed class LongSnapshotRecordTests
{
    private const int LongBytes = 6 << 20;
    private const int BufferBytesMax = 2 << 20;

    private static readonly string Long = string.Concat(Enumerable.Range(0, LongBytes / 8).Select(static i => $"{i:x8}"));

    public static TheoryData<string> Kinds => ["string", "field", "member", "list", "stream", "result", "upload"];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Long_value_is_allocated_once_by_loading_and_not_at_all_by_checking(string kind)
    {
        var state = StateWith(kind);
        var (snapshot, digest) = (TestStorage.Encode(state), StateDigest.Of(state));

        Assert.InRange(Read(SnapshotReader.Verifying(digest), snapshot).Bytes, 0, BufferBytesMax);
        Assert.InRange(Read(new SnapshotReader(loadsItems: false), snapshot).Bytes, 0, BufferBytesMax);
        var (loaded, bytes) = Read(new SnapshotReader(), snapshot);
        Assert.InRange(bytes, LongBytes, snapshot.Length + BufferBytesMax);
        Assert.Null(digest.FindDifference(StateDigest.Of(loaded)));
        Assert.Equal(state.MemoryBytes, loaded.MemoryBytes);
        Read(SnapshotReader.Verifying(digest), snapshot, chunkBytes: snapshot.Length);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Damage_inside_a_long_value_is_found(string kind)
    {
        var snapshot = TestStorage.Encode(StateWith(kind));
        snapshot[LongBytes / 2] ^= 1;

        Assert.Throws<SnapshotDamagedException>(() => Read(new SnapshotReader(), snapshot));
        Assert.Throws<SnapshotDamagedException>(() => Read(SnapshotReader.Verifying(), snapshot));
    }

    private static KeyValueState StateWith(string kind)
    {
        var log = TestLog.AtLevel(FeatureLevel.Current);
        string[][] commands = kind switch
        {
            "string" => [["SET", "a", "1"], ["SET", "key", Long], ["SET", "b", "2"]],
            "field" => [["HSET", "key", "a", "1", "long", Long, "b", "2"]],
            "member" => [["SADD", "key", "a", Long, "b"]],
            "list" => [["RPUSH", "key", "a", Long, "b", Long]],
            "stream" => [["XADD", "key", "1-1", "field", Long], ["XGROUP", "CREATE", "key", "group", "0"]],
            "result" => [["SET", "key", Long], ["GETDEL", "key"]],
            _ => [],
        };
        foreach (var command in commands) log.RunEvenIfLarge(writer => writer.Add(command));
        if (kind == "upload")
            log.State.Uploads.TryRestore(new Upload(default, log.Session, 1, TestLog.Bytes(Long + "rest"), LongBytes, Deadline: 1L << 50));
        return log.State;
    }

    /// <returns>The state, and the bytes that reading it has allocated.</returns>
    private static (KeyValueState State, long Bytes) Read(SnapshotReader reader, byte[] snapshot, int chunkBytes = 50_000)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var at = 0; at < snapshot.Length; at += chunkBytes)
            reader.Append(snapshot.AsSpan(at, Math.Min(chunkBytes, snapshot.Length - at)));
        return (reader.Complete(), GC.GetAllocatedBytesForCurrentThread() - before);
    }
}
