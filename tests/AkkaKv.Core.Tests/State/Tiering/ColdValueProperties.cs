using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

/// <summary>Rule R38: a replica whose values are all cold has the replies, charges and sizes of one without tiering.</summary>
[Trait("Speed", "Slow")]
public sealed class ColdValueProperties
{
    public static TheoryData<string> Groups => [.. RandomCommands.GroupNames];

    [Theory]
    [MemberData(nameof(Groups))]
    public void Residency_changes_no_command(string group)
    {
        for (var seed = 0; seed < LongRun.Count(2, 12); seed++)
        {
            var random = new Random(seed + group.Sum(static letter => 100 * letter));
            var history = new RandomHistory(random.Next(), group: group) { Disk = new ColdDisk(), Restores = seed % 2 == 0 };
            for (var round = 0; round < LongRun.Count(2, 6); round++)
            {
                if (!history.Restores) history.Limit(DrawLimits(random));
                foreach (var command in round % 2 == 1 ? LargeValues(random) : []) history.Run(command.Split(' '));
                history.Run(steps: 80);
            }

            Assert.NotEqual(0, history.Disk.Values.Reads);
        }
    }

    /// <summary>No command or script may turn the failure into a reply, because other replicas can read the value.</summary>
    [Fact]
    public void An_entry_that_meets_a_damaged_value_fails_as_a_whole()
    {
        var (steady, commands, failures) = (TestLog.AtLevel(FeatureLevel.Current), new RandomCommands(new Random(1)), 0);
        for (var step = 0; step < LongRun.Count(200, 4_000); step++)
        {
            var (damaged, command) = (steady.Copy(), step % 200 == 0 ? ["FLUSHALL"] : commands.Next());
            if (step % 3 == 0) command = ["EVAL", "return {pcall(redis.pcall, unpack(ARGV))}", "0", .. command];
            damaged.Disk = new ColdDisk { IsBroken = true };
            var expected = Run(steady);
            try
            {
                Assert.Equal(expected, Run(damaged));
                Assert.Equal(steady.State.Checksum, damaged.State.Checksum);
            }
            catch (ColdValueException)
            {
                failures++;
            }

            string Run(TestLog log) => log.RunEvenIfLarge(writer => RandomCommands.Write(writer, command, database: 0));
        }

        Assert.InRange(failures, 30, int.MaxValue);
    }

    /// <summary>The small ones are reached by the <see cref="LargeValues"/>.</summary>
    private static MemoryLimits DrawLimits(Random random)
    {
        var heap = new HeapLimit(random.Pick([600_000, 1 << 30]), random.Pick([200_000, 1_000_000, 1 << 30]));
        var servers = new ServerLimits(heap.DataBytes, 0, 0, heap, DataMax: random.Pick([700_000, 1 << 30, 1 << 30]));
        return new MemoryLimits(servers, EvictionPolicy.NoEviction, 0, 0, 0);
    }

    /// <summary>Grows keys of <see cref="RandomCommands"/> to about the size at which they become objects, or beyond it.</summary>
    private static string[] LargeValues(Random random)
    {
        return
        [
            $"SETRANGE str1 {random.Pick([3_000, 100_000])} x", $"RPUSH list1 {Many("#")}", $"SADD set1 {Many("#")}",
            $"HSET hash1 {Many("f# #")}", $"ZADD zset1 {Many("# m#")}", $"GEOADD geo1 {Many("13.# 38.# m#")}", $"PFADD hll1 {Many("#")}",
            $"XADD stream1 6-0 {Many("f# #")}", $"JSON.SET doc1 $ {{\"a\":\"x\",\"b\":1,\"c\":[{Many("{\"n\":#}").Replace(' ', ',')}]}}",
            $"BF.INSERT bf2 CAPACITY 20000 ITEMS {Many("#")}", $"CF.INSERT cf2 CAPACITY 20000 ITEMS {Many("#")}",
            $"CMS.INCRBY cms1 {Many("# 1")}", $"TOPK.ADD topk1 {Many("#")}", $"TDIGEST.ADD tdigest2 {Many("#")}",
        ];

        string Many(string pattern) =>
            string.Join(' ', Enumerable.Range(1000, random.Pick([150, 500, 1_500])).Select(number => pattern.Replace("#", $"{number}")));
    }
}
