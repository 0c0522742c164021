using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Replication;

namespace AkkaKv.Core.Tests.State;

/// <summary>Rule R31: a snapshot that is not the state, or that could not be restored, fails its verification.</summary>
[Trait("Speed", "Slow")]
public sealed class SnapshotVerificationTests
{
    private const string LongName = "too-long-for-the-sequenced-form-which-allows-sixty-four-bytes-at-most";

    [Theory]
    [InlineData("SET key a", "SET key b", "keys of database 0")]
    [InlineData("SET key a PXAT 5000000", "SET key a PXAT 5000001", "keys of database 0")]
    [InlineData("RPUSH list a b", "RPUSH list b a", "keys of database 0")]
    [InlineData("HSET hash ab c", "HSET hash a bc", "keys of database 0")]
    [InlineData("XGROUP CREATE stream one 0 MKSTREAM", "XGROUP CREATE stream two 0 MKSTREAM", "keys of database 0")]
    [InlineData("ACL SETUSER # app ~a", "ACL SETUSER # app %R~a", "users")]
    [InlineData("CONFIG SET maxmemory 1gb", "CONFIG SET maxmemory 2gb", "settings")]
    [InlineData("STAGE BEGIN 1", "STAGE BEGIN 1 REPLACE", "staging state")]
    [InlineData("UPLOADCHUNK 1 9 1000 0 a", "UPLOADCHUNK 1 9 1000 0 b", "uploads")]
    public void A_snapshot_of_another_state_is_refused_with_the_part_that_differs(string command, string other, string part)
    {
        var (state, written) = (After(command), After(other));

        Verify(state, TestStorage.Encode(state));
        var failure = Assert.Throws<SnapshotDamagedException>(() => Verify(state, TestStorage.Encode(written)));

        Assert.EndsWith($"in its {part}.", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("SADD damaged " + LongName)]
    [InlineData("HSET damaged field " + LongName)]
    [InlineData("ZADD damaged 1 member")]
    [InlineData("SADD damaged member0 member1")] // In the sequenced form, the damage makes a name occur twice.
    [InlineData("HSET damaged field0 value field1 value")]
    public void An_item_that_staging_would_refuse_fails_the_verification_but_still_loads(string command)
    {
        var state = After(command);
        var page = ((RecordItem)state.Peek("damaged"u8, database: 0, ItemAccess.View)!).Record.Value;
        var name = ((CollectionItem)state.Find("damaged"u8)!).Elements.First.Key;
        page[page.IndexOf(name) + name.Length - 1] ^= 1;
        var snapshot = TestStorage.Encode(state);

        var failure = Assert.Throws<SnapshotDamagedException>(() => Verify(state, snapshot));

        Assert.Contains("key 'damaged' in database 0 has a malformed value", failure.Message, StringComparison.Ordinal);
        Assert.EndsWith("has a malformed value", TestRestore.Of(state).RunOn(TestLog.AtLevel(FeatureLevel.V6)), StringComparison.Ordinal);
        Assert.Equal(1, TestStorage.Decode(snapshot).Count);
    }

    [Fact]
    public void Verifying_does_not_build_a_large_collection_again()
    {
        var log = TestLog.AtLevel(FeatureLevel.Current);
        for (var first = 0; first < 200_000; first += 10_000)
            log.Do(["SADD", "set", .. Enumerable.Range(first, 10_000).Select(i => $"{i:D20}")]);

        AssertVerifiesInLittleMemory(log);
    }

    [Fact]
    public void Verifying_does_not_build_a_large_hash_with_expiries_again()
    {
        var log = TestLog.AtLevel(FeatureLevel.Current);
        for (var first = 0; first < 100_000; first += 1000)
            log.Do(["HSET", "hash", .. Enumerable.Range(2 * first, 2000).Select(i => $"{i:D100}")]);
        Assert.Equal("[1]", log.Do("HEXPIRE", "hash", "1000", "FIELDS", "1", $"{0:D100}"));

        AssertVerifiesInLittleMemory(log);
    }

    private static void AssertVerifiesInLittleMemory(TestLog log)
    {
        var snapshot = TestStorage.Encode(log.State);
        var verifier = SnapshotReader.Verifying(StateDigest.Of(log.State));
        verifier.Append(snapshot.AsSpan(0, 100_000));
        var before = GC.GetAllocatedBytesForCurrentThread();

        for (var at = 100_000; at < snapshot.Length; at += 50_000)
            verifier.Append(snapshot.AsSpan(at, Math.Min(50_000, snapshot.Length - at)));
        verifier.Complete();

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, snapshot.Length / 10);
    }

    private static KeyValueState After(string command)
    {
        var log = TestLog.AtLevel(FeatureLevel.Current);
        log.Do(command.Split(' '));
        log.State.Restore(default(StateChecksum)); // The costs of the two commands may differ.
        return log.State;
    }

    private static void Verify(KeyValueState state, byte[] snapshot)
    {
        var verifier = SnapshotReader.Verifying(StateDigest.Of(state));
        verifier.Append(snapshot);
        verifier.Complete();
    }
}
