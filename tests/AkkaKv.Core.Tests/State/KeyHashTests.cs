using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

public sealed class KeyHashTests
{
    /// <summary>All servers of a cluster must put a key into the same partition, because SCAN cursors are valid on any of them.</summary>
    [Fact]
    public void Hash_is_uniform_and_depends_on_the_cluster_id()
    {
        var (one, other) = (new KeyHash(new ClusterId(new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11))), new KeyHash(TestLog.Cluster));
        var seen = new HashSet<ulong>();
        for (var length = 0; length < 64; length++)
        {
            Assert.True(seen.Add(one.Compute(new byte[length])));
            Assert.True(seen.Add(other.Compute(new byte[length])));
        }

        var buckets = new int[256];
        for (var i = 0; i < 256_000; i++) buckets[one.Compute(TestLog.Bytes($"key:{i:D12}")) >> 56]++;
        Assert.All(buckets, count => Assert.InRange(count, 800, 1_200));
    }

    /// <summary>
    /// The input is 00 01 02 ... and the key 00 01 ... 0f. The expected values come from an implementation that reproduces the published
    /// SipHash-2-4 vectors.
    /// </summary>
    [Fact]
    public void Hash_matches_SipHash_1_3_vectors()
    {
        var hash = new KeyHash(new ClusterId(new Guid([.. Enumerable.Range(0, 16).Select(i => (byte)i)], bigEndian: true)));
        byte[] data = [.. Enumerable.Range(0, 16).Select(i => (byte)i)];
        var found = new[] { 0, 1, 8, 15 }.Select(length => hash.Compute(data.AsSpan(0, length)).ToString("x16"));
        Assert.Equal("abac0158050fc4dc c9f49bf37d57ca93 369095118d299a8e d320d86d2a519956", string.Join(' ', found));
    }
}
