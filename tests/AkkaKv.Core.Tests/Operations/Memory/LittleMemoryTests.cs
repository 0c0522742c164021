using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.Tests.Search;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations.Memory;

/// <summary>What commands do with little memory. <see cref="ChargeTests"/> checks that they keep to it.</summary>
[Trait("Speed", "Slow")]
public sealed class LittleMemoryTests
{
    private const long LittleBytes = 256 * 1024;

    private static readonly string Long = new('v', 1000);

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, LongRun.Count(1, 40))];

    /// <summary>The limits are so low that small commands meet them at every point.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void ACommandIsRefusedWithoutEffectOrIsUnaffected_OnEveryReplicaAlike(int seed)
    {
        var (random, refusals) = (new Random(seed), 0);
        var commands = new RandomCommands(random);
        var (restarted, unlimited) = (_log.Copy(), _log.Copy());
        var view = restarted.State.OpenView();
        for (var step = 0; step < 4000; step++)
        {
            if (step % 200 == 0)
            {
                view.Dispose();
                restarted.Reload();
                view = restarted.State.OpenView();
                Assert.Equal(StateCopies.KeysOf(unlimited.State), StateCopies.KeysOf(_log.State));
            }

            // SCAN returns shorter batches instead.
            var drawn = Enumerable.Range(0, 1 + random.Next(3)).Select(_ => commands.Next());
            string[][] queued = [.. drawn.Where(static command => command[0] != "SCAN")];
            Action<OperationWriter> write = queued is [var only] ? writer => RandomCommands.Write(writer, only, 0) : TransactionOf(queued);
            var limit = 1L << random.Next(5, 17);
            Array.ForEach([_log, restarted, unlimited], log => log.LimitMemory(log == unlimited ? 1L << 40 : limit));

            var reply = _log.Run(write);
            Assert.Equal(reply, restarted.Run(write));
            Assert.Equal(_log.State.Checksum, restarted.State.Checksum);
            var isRefused = reply is TestLog.TooLarge or "-" + MemoryErrors.HardLimit;
            var expected = unlimited.Run(isRefused ? TransactionOf([]) : write);
            Assert.True(isRefused || reply == expected, $"With {limit} bytes, {string.Join(' ', queued.SelectMany(one => one))}: {reply}");
            refusals += isRefused ? 1 : 0;

            // A refused script may have taken two entries, and random commands depend on their index.
            if (unlimited.State.AppliedIndex < _log.State.AppliedIndex) unlimited.Run(TransactionOf([]));
        }

        view.Dispose();
        Assert.InRange(refusals, 200, 3000);
    }

    [Theory]
    [InlineData("DEL hash list set")]
    [InlineData("RENAME hash other")]
    [InlineData("MOVE hash 1")]
    [InlineData("EXPIRE hash 100")]
    [InlineData("COPY hash other")]
    [InlineData("HDEL hash 1 2 3")]
    [InlineData("HSET hash 1 other")]
    [InlineData("LPOP list 10")]
    [InlineData("LTRIM list 300 -1")]
    [InlineData("ZREMRANGEBYRANK set 0 -1")]
    [InlineData("FLUSHALL")]
    public void ATransactionPaysOnlyForWhatItCopiesOfALargeCollection(string command)
    {
        for (var i = 0; i < 600; i++)
            _log.Run(TransactionOf([["HSET", "hash", $"{i}", Long], ["RPUSH", "list", Long], ["ZADD", "set", "1", Long + i]]));
        _log.LimitMemory(LittleBytes);

        Assert.Matches(@"^\[[^-]", _log.Run(TransactionOf([command.Split(' ')])));
    }

    [Fact]
    public void AKeyThatAScriptCreatesAndRemovesAgainIsFreed()
    {
        _log.LimitMemory(LittleBytes);

        Assert.Equal("nil", _log.Do("EVAL", "for i = 1, 20 do redis.call('SETBIT', 'k', 800000, 1) redis.call('DEL', 'k') end", "0"));
    }

    [Fact]
    public void AConsumerWorksOffABacklogThatIsLargerThanItsMemory()
    {
        for (var i = 0; i < 1000; i++) _log.Do("XADD", "stream", "*", "field", Long);
        _log.Do("XGROUP", "CREATE", "stream", "group", "0");
        _log.LimitMemory(LittleBytes);

        var read = "XREADGROUP GROUP group one STREAMS stream >".Split(' ');
        var reads = Enumerable.Range(0, 30).TakeWhile(_ => _log.RunEvenIfLarge(writer => writer.Add(read)) != "nil").Count();

        Assert.InRange(reads, 2, 20);
        Assert.StartsWith("[1000,", _log.Do("XPENDING", "stream", "group"), StringComparison.Ordinal);
    }

    [Fact]
    public void AFilterMayBeLargerThanTheMemoryOfItsCommand()
    {
        _log.LimitMemory(LittleBytes);

        Assert.Equal("-" + MemoryErrors.HardLimit, _log.Do("BF.RESERVE", "filter", "0.01", "1000000"));
        Assert.Equal(0, _log.State.Count);
        _log.State.Context.Allowance = _log.State.Context.Allowance with { GrowthBytes = long.MaxValue };
        Assert.Equal("OK", _log.Do("BF.RESERVE", "filter", "0.01", "1000000"));
        Assert.Equal("[OK]", _log.Run(TransactionOf([["BF.RESERVE", "other", "0.01", "1000000"]])));
    }

    [Theory]
    [InlineData(30, "[OK]", 0)]
    [InlineData(25, "-" + MemoryErrors.Command, 20_000)]
    public void DroppingAnIndexWithItsDocumentsTakes28BytesForEach(int bytesPerDocument, string reply, int remaining)
    {
        const int Documents = 20_000;
        var store = new SearchStore(
            "FT.CREATE i SCHEMA kind TAG", $"EVAL `for i = 1, {Documents} do redis.call('HSET', i, 'kind', 'a') end` 0");
        store.Settle();
        store.Log.LimitMemory(bytesPerDocument * Documents);

        Assert.Equal(reply, store.Log.RunEvenIfLarge(TransactionOf([["FT.DROPINDEX", "i", "DD"]]), LargeCommandLimits.WorkBytesMax));
        Assert.Equal(remaining, store.Log.State.Count);
    }

    [Fact]
    public void AQueryInTheLogThatLacksMemoryDoesNotBlameOnlyTheTime()
    {
        var store = new SearchStore("FT.CREATE i SCHEMA kind TAG", "EVAL `for i = 1, 5000 do redis.call('HSET', i, 'kind', 'a') end` 0");
        store.Settle();
        store.Log.LimitMemory(512 * 1024);

        var reply = store.Log.RunEvenIfLarge(TransactionOf(["FT.SEARCH i * LIMIT 0 5000".Split(' ')]), LargeCommandLimits.WorkBytesMax);

        Assert.Equal("-" + LargeCommandBudget.QueryError, reply);
    }

    /// <summary>Release 0.3.0 completes such a reply after its time is used up, and then names the memory.</summary>
    [Theory]
    [InlineData("GEOPOS")]
    [InlineData("GEOHASH")]
    [InlineData("ZMSCORE")]
    public void BelowLevel7AReplyThatExceedsBothLimitsGetsTheErrorOfThatRelease(string command)
    {
        var log = TestLog.AtLevel(FeatureLevel.V6);
        log.Do("GEOADD", "places", "13.361389", "38.115556", "a");

        var reply = log.Run(writer =>
        {
            LargeCommand.Write(writer, new LargeCommandLimits(WorkBytes: 10_000, MemoryBytes: 50_000));
            writer.Add([command, "places", .. Enumerable.Repeat("a", 5000)]);
        });

        Assert.Equal("-" + LargeCommandBudget.MemoryError, reply);
    }

    /// <summary>Copying the arguments would take 8 GB.</summary>
    [Theory]
    [InlineData(FeatureLevel.V6)]
    [InlineData(FeatureLevel.Current)]
    public void AScriptThatPassesOneLongStringManyTimesIsStoppedFirst(int level)
    {
        const string Script = "local t, s = {}, string.rep('x', 2^20) for i = 1, 7900 do t[i] = s end redis.call('EXISTS', unpack(t))";

        Assert.Equal(TestLog.TooLarge, TestLog.AtLevel(level).Do("EVAL", Script, "0"));
    }

    private static Action<OperationWriter> TransactionOf(string[][] commands) => writer =>
    {
        var queued = new OperationWriter();
        foreach (var command in commands) RandomCommands.Write(queued, command, database: 0);
        Transaction.Begin(writer, queued, watched: 0);
    };
}
