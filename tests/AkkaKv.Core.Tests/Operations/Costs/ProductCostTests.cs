using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations.Costs;

/// <summary>
/// Tests commands whose cost is the product of two sizes (rule R27), in states that the random commands of
/// <see cref="CommandCostTests"/> do not reach. The commands are in the notation of <c>charges.txt</c>.
/// </summary>
public sealed class ProductCostTests
{
    private const string SmallHash = "HSET h ‹500:f§ v›";
    private const string LongGroup = "XGROUP CREATE s «100000:g» 0 MKSTREAM";

    /// <param name="workMin">The bytes that the commands compare, copy or clear, divided by how much cheaper that is than work.</param>
    [Theory]
    [InlineData(SmallHash, "HDEL h ‹2000:absent›", 500 * 2000)]
    [InlineData(SmallHash, "HMGET h ‹2000:absent›", 500 * 2000)]
    [InlineData(SmallHash, "100× COPY h c REPLACE ; 100× HSET c f «65:v»", 100 * 500 * 100)]
    [InlineData("4× HSETEX h EX 99 FIELDS 1 %«500000:f» v", "10× HVALS h", 10 * 2_000_000 / 8)]
    [InlineData("8× ZADD z 5 %«500000:m»", "10× ZADD z 0 a ; 10× ZPOPMIN z", 10 * 4_000_000 / 2)]
    [InlineData(LongGroup, "XREADGROUP GROUP «100000:g» c STREAMS ‹200:s› ‹200:>›", 200 * 100_000 / 2)]
    [InlineData(LongGroup, "XACKDEL s «100000:g» IDS 200 ‹200:1›", 200 * 100_000 / 4)]
    [InlineData(
        "20× XADD s %-1 f v ; XGROUP CREATE s g 0 ; 4× XGROUP CREATECONSUMER s g %«200000:c»",
        "10× XCLAIM s g c 0 0-1 1-1 2-1 3-1 4-1 5-1 6-1 7-1 8-1 9-1 FORCE JUSTID ; 10× XGROUP DELCONSUMER s g c", 10 * 800_000 / 2)]
    [InlineData("RPUSH l ‹20:«20000:e»›", "SORT l BY nosort ‹50:GET a*›", 50 * 400_000 / 4)]
    [InlineData("RPUSH l «1000000:0»x", "10× SORT l", 10 * 1_000_000)]
    [InlineData("SETRANGE b 1000000 x", "BITOP AND d b ‹1000:absent›", 1000L * 1_000_000 / 32)]
    [InlineData("200× FT.CREATE i% ON JSON SCHEMA $.a TAG", "100× HSET h f %", 200 * 100 * 64)]
    public void CommandPaysForTheProduct(string setup, string commands, long workMin)
    {
        Assert.InRange(WorkAt(FeatureLevel.V7), 0, workMin);
        Assert.InRange(WorkAt(FeatureLevel.Current), workMin, long.MaxValue);

        long WorkAt(int level)
        {
            var log = Prepare(level, setup);
            var before = log.State.WorkDone;
            Assert.StartsWith("[", Run(log, commands), StringComparison.Ordinal);
            return log.State.WorkDone - before;
        }
    }

    /// <summary>Each would take several times the memory that the heaps have for a command.</summary>
    [Theory]
    [InlineData("100× XGROUP CREATE s% g 0 MKSTREAM", "XREADGROUP GROUP g «200000:c» STREAMS ‹100:s§› ‹100:>›")]
    [InlineData("GEOADD g ‹10000:0 0 §› ; 50× GEOADD g 50 50 %«60000:m»", "GEOSEARCHSTORE d g FROMLONLAT 50 50 BYRADIUS 1 km")]
    [InlineData("SET k v", "100× FT.CREATE i% PREFIX 1000 ‹1000:%:§› SCHEMA a TAG")]
    public void CommandIsRefusedBeforeItHoldsTheProduct(string setup, string commands)
    {
        var log = Prepare(FeatureLevel.Current, setup);
        log.LimitMemory(8 << 20);

        Assert.StartsWith("-OOM", Run(log, commands), StringComparison.Ordinal);
    }

    [HeavyFact]
    public void SortStopsParsingWeightsOnceTheyExceedItsTime()
    {
        var log = Prepare(FeatureLevel.Current, "5× RPUSH l ‹20000:e› ; SET we 1.«60000:1»");

        Assert.StartsWith("-ERR the command needs more time", Run(log, "SORT l BY w* STORE d"), StringComparison.Ordinal);
    }

    private static TestLog Prepare(int level, string setup)
    {
        var log = TestLog.AtLevel(level);
        foreach (var command in setup.Split(" ; ").SelectMany(Expand))
            Assert.DoesNotMatch("^-", log.RunEvenIfLarge(writer => writer.Add(command)));
        return log;
    }

    private static string Run(TestLog log, string commands) => log.Run(writer =>
    {
        var queue = new OperationWriter();
        foreach (var command in Expand(commands)) queue.Add(command);
        LargeCommand.Write(writer, TestLog.LargeLimits with { WorkBytes = 16L * Limits.TransactionWorkBytesMax });
        Transaction.Begin(writer, queue, watched: 0);
    });

    private static List<string[]> Expand(string line) => new ChargeCase("", line).Expand(static key => key);
}
