using System.Runtime.CompilerServices;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Replication;
using AkkaKv.Core.Tests.State;
using Xunit.Abstractions;

namespace AkkaKv.Core.Tests.Operations.Memory;

/// <summary>
/// The estimate of the data depends only on its contents. These tests compare it with the real heap after histories that leave spare
/// capacity, and while a snapshot is loaded.
/// </summary>
[Collection(nameof(MemoryTests))]
[Trait("Speed", "Slow")]
public sealed class DataHeapTests(ITestOutputHelper output)
{
    private const double KeptFactor = 1.15, LoadingFactor = 1.2;

    /// <summary>The pool of pages, the history of removals, and the buffers of the reader.</summary>
    private const int SlackBytes = 2 << 20;

    private const int ChunkBytes = 64 * 1024;

    /// <summary>Steps in the notation of charges.txt, separated by a bar.</summary>
    public static TheoryData<string> Histories => [.. LongRun.Cases<string>(
        [
            "900× MSET ‹1000:%:§ 1› | 600× DEL ‹1000:%:§›",
            "100× ZADD z ‹3000:§ %:§›",
            "50× ZADD z ‹100:0 «1000:m»%:§›",
            "100× SADD s ‹3000:«80:m»%:§› | 70× SPOP s 3000",
        ],
        [
            "600× MSETEX 1000 ‹1000:%:§ 1› EX 100 | 450× DEL ‹1000:%:§›",
            "50× ZADD z ‹2000:0 «50:m»%:§›",
            "100× ZADD z ‹3000:§ «20:m»%:§› | 70× ZREM z ‹3000:«20:m»%:§›",
            "100× HSETEX h EX 100 FIELDS 2000 ‹2000:%:§ v›",
            "100× HSET h ‹3000:%:§ «80:v»› | 70× HDEL h ‹3000:%:§›",
            "100× RPUSH l ‹1000:«80:a» «80:b» «80:b»› | 100× LREM l 2000 «80:b»",
            "100000× HSETEX h% EX 100 FIELDS 1 f v | 70000× DEL h%",
            "100000× XADD x %-1 job «1000:j» ; 100000× XADD x %-2 event «60:e» | 100000× XDELEX x IDS 1 %-1",
            "100× SETRANGE s% 100000 x ; 100× APPEND s% x",
            "100000× XADD x %-1 f v | XGROUP CREATE x g 0 | 100× XREADGROUP GROUP g c% COUNT 1000 STREAMS x >",
            "JSON.SET j $ {} | 100× JSON.SET j $.n% {«3000:\"name§\":§,»\"z\":0}",
            "50000× VADD v VALUES 2 1 % «100:m»%",
        ])];

    [HeavyTheory]
    [MemberData(nameof(Histories))]
    public void Data_takes_little_more_than_its_estimate_also_while_it_is_loaded(string history)
    {
        var (estimate, kept, snapshot) = Create(history);
        var peak = PeakOfLoading(snapshot);

        output.WriteLine($"Estimated {estimate >> 10} KiB, kept {kept >> 10} KiB, and loaded with {peak >> 10} KiB.");
        Assert.True(estimate > 3 * SlackBytes, "The data is too small to prove anything.");
        Assert.True(kept <= (KeptFactor * estimate) + SlackBytes, "The data takes too much.");
        Assert.True(peak <= (LoadingFactor * estimate) + SlackBytes, "Loading takes too much.");
    }

    [MethodImpl(MethodImplOptions.NoInlining)] // The state must not outlive the call.
    private static (long Estimate, long Kept, byte[] Snapshot) Create(string history)
    {
        // Building a long list leaves arrays in a shared pool, which are not the state's.
        var commands = history.Split(" | ").SelectMany(static step => new ChargeCase("", step).Expand(static key => key)).ToList();
        var log = TestLog.AtLevel(FeatureLevel.Current);
        var probe = new HeapProbe();
        foreach (var command in commands) Assert.DoesNotMatch("^[-(]", log.RunEvenIfLarge(writer => writer.Add(command)));
        log.Do("DEL", "absent"); // The test and the session both keep the last reply.
        log.State.ReleaseDeletedData();
        var kept = probe.KeptBytes;
        GC.KeepAlive(commands);
        return (log.State.MemoryBytes, kept, TestStorage.Encode(log.State));
    }

    private static long PeakOfLoading(byte[] snapshot)
    {
        var (reader, probe) = (new SnapshotReader(), new HeapProbe());
        return probe.PeakOf(
            () =>
            {
                for (var at = 0; at < snapshot.Length; at += ChunkBytes)
                    reader.Append(snapshot.AsSpan(at, Math.Min(ChunkBytes, snapshot.Length - at)));
                probe.Sample();
                reader.Complete();
            },
            ignoredBytes: snapshot.Length);
    }
}
