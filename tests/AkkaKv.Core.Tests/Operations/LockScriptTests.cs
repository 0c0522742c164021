using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Replication;
using AkkaKv.Core.Tests.Sharding;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests rule R32. The log's time stands still unless a test advances it.</summary>
[Trait("Speed", "Slow")]
public sealed class LockScriptTests
{
    private static readonly string Claim = LockValue.ClaimOf(Guid.AllBitsSet, new string('x', 1_000));

    /// <summary>Too long for a record.</summary>
    private static readonly string LongKey = new('k', KeyRecord.KeyBytesMax + 1);

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);

    public static string[] Acquisition(string key) =>
        ["EVAL", LockScripts.Acquire, "2", key, LockScripts.TokenKeyOf(TestLog.Bytes(key)), Claim, "600000"];

    [Fact]
    public void Tokens_increase_across_flushes_snapshots_and_a_recovery()
    {
        var tokens = new List<long>();
        for (var i = 0; i < 1_500; i++)
        {
            tokens.Add(Acquire(_log));
            _log.Do(i % 100 == 0 ? ["FLUSHALL"] : ["DEL", "{a}lock", Acquisition("{a}lock")[4]]);
            if (i % 500 == 1) _log.Reload();
        }

        _log.Timestamp++;
        tokens.Add(Acquire(_log));
        var position = _log.State.Applied with { Index = _log.State.AppliedIndex.Next };
        using var recovered = _log.State.OpenViewForNewCluster(new ClusterId(Guid.Empty), position, _log.State.Stores);

        Assert.Equal(tokens.Distinct().Order(), tokens);
        var clock = recovered.Parts.Single(static part => part.Block == SnapshotBlock.ScriptTime);
        Assert.Equal(tokens[^1], BitConverter.ToInt64(clock.Encode(Features.Current).Span));
    }

    [Fact]
    public void Tokens_increase_across_a_move_to_a_shard_with_a_late_clock()
    {
        using var shards = new TestDeployment(2);
        var token = 0L;
        shards[0].Timestamp += 50;
        shards.Delivers = call =>
        {
            // So many scripts that their time gets ahead of the timestamp.
            for (var i = 0; i < 5_000 && TestDeployment.NameOf(call) == "freeze"; i++)
            {
                token = Acquire(shards[0]);
                shards[0].Do("DEL", "{a}lock", Acquisition("{a}lock")[4]);
            }

            return true;
        };

        shards.Do<ShardMove>(0, $"{HashSlot.Of("a"u8)}", 1);
        shards.RunUntil(() => !shards.Shard(1).Owned.IsEmpty);

        Assert.InRange(token, 1, Acquire(shards[1]) - 1);
    }

    [Theory]
    [InlineData(FeatureLevel.V5, "[0, 0]")]
    [InlineData(FeatureLevel.V6, "[1, 1]")]
    public void Time_stands_still_in_a_script_and_advances_between_scripts_from_level_6(int level, string second)
    {
        const string Script = "return {redis.call('time')[2], redis.call('time')[2]}";
        var log = TestLog.AtLevel(level);

        log.Do("EVAL", Script, "0");

        Assert.Equal(second, log.Do("EVAL", Script, "0"));
    }

    [Fact]
    public void Reserve_is_bounded_and_counts_locks_however_they_come_and_go()
    {
        var held = 0;
        while (FitsReserve(Acquisition("next"))) _log.Do("SET", $"lock{held++}", $"17 {Claim}", "PX", "1000");
        Assert.InRange(held, 21_000, 24_000);

        _log.Do("PEXPIRE", "lock0", "5000");
        _log.Do("MOVE", "lock1", "3");
        _log.Reload();
        Assert.False(FitsReserve(Acquisition("next")));
        _log.Do("DEL", "lock2", "lock3");
        Assert.True(FitsReserve(Acquisition("next")));
        _log.Do("FLUSHALL");
        Assert.Equal(0, _log.State.LockBytes);
    }

    /// <summary>The memory limits depend on what is a lock, so a replica that has restarted must agree with the others.</summary>
    [Theory]
    [InlineData("17", "APPEND x", true)]
    [InlineData("17", "SETRANGE 0 2", true)]
    [InlineData("17", "SETRANGE 0 x", false)]
    [InlineData("x7", "SETRANGE 0 1", true)]
    [InlineData("17", "SETBIT 1 1", false)]
    [InlineData("q7", "SETBIT 1 0", true)]
    [InlineData("17", "BITFIELD SET u8 0 0", false)]
    [InlineData("x7", "BITFIELD SET u8 0 49", true)]
    public void Edited_value_is_a_lock_by_its_new_bytes(string token, string edit, bool isLock)
    {
        var words = edit.Split(' ');
        foreach (var key in new[] { "lock", LongKey })
        {
            _log.Do("SET", key, $"{token} {Claim}", "PX", "1000");
            _log.Do([words[0], key, .. words[1..]]);
            AssertCountsAsLock(isLock);

            _log.Do("SET", key, $"{token} {Claim}", "PX", "1000");
            _log.Do(["EVAL", "return redis.call(unpack(ARGV))", "0", words[0], key, .. words[1..]]);
            AssertCountsAsLock(isLock);
            _log.Do("DEL", key);
        }
    }

    [Theory]
    [InlineData("17", "x7", false)]
    [InlineData("x7", "17", true)]
    public void Value_that_is_overwritten_in_place_is_a_lock_by_its_new_bytes(string token, string newToken, bool isLock)
    {
        _log.Do("SET", LongKey, $"{token} {Claim}", "PX", "1000");

        _log.Do("SET", LongKey, $"{newToken} {Claim}", "KEEPTTL");

        AssertCountsAsLock(isLock);
    }

    [Theory]
    [InlineData(0, "EVAL_RO")]
    [InlineData(1, "return redis.call('set', KEYS[1], ARGV[1])")]
    [InlineData(2, "1")]
    [InlineData(4, "another key")]
    [InlineData(5, "no claim")]
    public void Reserve_is_only_for_locks(int index, string argument)
    {
        var command = Acquisition("lock");
        Assert.True(FitsReserve(command));

        command[index] = argument;

        Assert.False(FitsReserve(command));
    }

    [Theory]
    [InlineData("17 akkakv-lock:0123456789abcdef0123456789abcdef ", 768, true)]
    [InlineData("17 akkakv-lock:0123456789abcdef0123456789abcdef ", 769, false)]
    [InlineData("17 akkakv-lock:0123456789abcdef0123456789abcdef", 5, false)]
    [InlineData("17 akkakv-lock:0123456789abcdef0123456789abcde? ", 5, false)]
    [InlineData(" akkakv-lock:0123456789abcdef0123456789abcdef ", 5, false)]
    [InlineData("17 akkakv-lock:", 0, false)]
    public void Only_a_short_value_of_the_exact_format_is_a_lock(string start, int ownerBytes, bool isLock) =>
        Assert.Equal(isLock, LockValue.Matches(TestLog.Bytes(start + new string('x', ownerBytes))));

    private static long Acquire(TestLog log) => long.Parse(log.Do(Acquisition("{a}lock")).Trim('"'));

    private void AssertCountsAsLock(bool isLock)
    {
        Assert.Equal(isLock, _log.State.LockBytes > 0);
        Assert.Equal(_log.Copy().State.LockBytes, _log.State.LockBytes);
    }

    private bool FitsReserve(string[] command)
    {
        var request = new OwnedRequest(command[0], [.. command[1..].Select(static word => (ReadOnlyMemory<byte>)TestCluster.Bytes(word))]);
        return LockReserve.FitsReserve(OperationTable.Find(request.Arguments)!, request.Arguments, _log.State);
    }
}
