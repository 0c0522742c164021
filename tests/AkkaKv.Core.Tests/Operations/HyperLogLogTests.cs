using AkkaKv.Core.RedisTypes.Strings;
using AkkaKv.Core.Tests.State;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.Operations;

public sealed class HyperLogLogTests
{
    private const string Header = "HYLL\u0001\0\0\0\0\0\0\0\0\0\0\u0080";

    private readonly TestLog _log = new();

    /// <summary>The expected bytes are what Redis returns for GET after the same PFADD.</summary>
    [Theory]
    [InlineData("1", "]f\u0080b\u0097")]
    [InlineData("python java golang", "C\u0003\u0084MK\u0080P\u00B8\u0080^\u00F3")]
    [InlineData("a b c d", "\\{\u0080Dv\u0080P\u00B1\u0084K\u00FB\u0080BZ")]
    public void A_value_has_the_bytes_that_Redis_would_give_it(string elements, string registers)
    {
        Assert.Equal("1", _log.Do(["PFADD", "k", .. elements.Split(' ')]));
        Assert.Equal(Header + registers, _log.Get("k"));
        Assert.Equal("0", _log.Do(["PFADD", "k", .. elements.Split(' ')]));
        Assert.Equal($"{elements.Split(' ').Length}", _log.Do("PFCOUNT", "k"));
    }

    [Fact]
    public void Empty_and_absent_keys_count_zero()
    {
        Assert.Equal("0 1 0 0", $"{_log.Do("PFCOUNT", "k")} {_log.Do("PFADD", "k")} {_log.Do("PFADD", "k")} {_log.Do("PFCOUNT", "k")}");
        Assert.Equal(Header + "\u007F\u00FF", _log.Get("k"));
    }

    /// <summary>The largest case converts from the sparse to the dense encoding and must stay within the error bound.</summary>
    [Theory]
    [InlineData(100)]
    [InlineData(1_000)]
    [InlineData(30_000)]
    public void Estimates_are_accurate_and_unchanged_by_merging(int count)
    {
        for (var i = 0; i < count; i += 50)
        {
            var elements = Enumerable.Range(i, 50).Select(number => $"element {number}").ToArray();
            _log.Do(["PFADD", "all", .. elements]);
            _log.Do(["PFADD", i / 50 % 2 == 0 ? "even" : "odd", .. elements]);
        }

        var estimate = long.Parse(_log.Do("PFCOUNT", "all"));
        Assert.InRange(estimate, count * 0.97, count * 1.03);
        Assert.Equal(count < 30_000, _log.Get("odd")!.Length < HyperLogLog.DenseBytes);
        Assert.Equal($"{estimate}", _log.Do("PFCOUNT", "even", "none", "odd"));
        Assert.Equal("OK", _log.Do("PFMERGE", "even", "odd", "none"));
        Assert.Equal($"{estimate}", _log.Do("PFCOUNT", "even"));
        Assert.Equal(_log.Get("all"), _log.Get("even"));
    }

    [Fact]
    public void Valid_cached_estimate_is_used()
    {
        _log.Do("SET", "k", "HYLL\u0001\0\0\0\u0007\0\0\0\0\0\0\0\u007F\u00FF");
        Assert.Equal("7", _log.Do("PFCOUNT", "k"));
        Assert.Equal("0", _log.Do("PFCOUNT", "k", "k"));
    }

    [Fact]
    public void Pfadd_preserves_the_expiry_and_does_not_write_for_known_elements()
    {
        for (var i = 0; i < 100; i++) _log.Do(["PFADD", "k", .. Enumerable.Range(i * 100, 100).Select(number => $"{number}")]);
        _log.Do("PEXPIRE", "k", "500");
        var version = _log.State.Find(Bytes("k"))!.Version;
        Assert.Equal("0", _log.Do("PFADD", "k", "5"));
        Assert.Equal(version, _log.State.Find(Bytes("k"))!.Version);
        while (_log.Do("PFADD", "k", $"new {_log.State.AppliedIndex}") == "0")
        {
        }

        Assert.Equal(_log.Timestamp + 500, _log.State.Find(Bytes("k"))!.ExpireAt);
    }

    [Theory]
    [InlineData("text", "WRONGTYPE Key is not a valid HyperLogLog string value.")]
    [InlineData("HYLL\u0002\0\0\0\0\0\0\0\0\0\0\u0080\u007F\u00FF", "WRONGTYPE Key is not a valid HyperLogLog string value.")]
    [InlineData("HYLL\0\0\0\0\0\0\0\0\0\0\0\u0080abc", "WRONGTYPE Key is not a valid HyperLogLog string value.")]
    [InlineData(Header, "INVALIDOBJ Corrupted HLL object detected")]
    [InlineData(Header + "\u007F", "INVALIDOBJ Corrupted HLL object detected")]
    [InlineData(Header + "\u007F\u00FE", "INVALIDOBJ Corrupted HLL object detected")]
    [InlineData(Header + "\u007F\u00FF\0", "INVALIDOBJ Corrupted HLL object detected")]
    public void Invalid_values_are_rejected(string value, string error)
    {
        _log.Do("SET", "k", value);
        foreach (var command in new[] { "PFADD k a", "PFCOUNT k", "PFMERGE d k" }) Assert.Equal("-" + error, _log.Do(command.Split(' ')));
        Assert.Null(_log.Get("d"));
        Assert.Equal(value, _log.Get("k"));
    }

    [Theory]
    [InlineData(1)]
    public void Corrupted_registers_are_rejected_or_read_without_crashing(int seed)
    {
        var random = new TestRandom((ulong)seed);
        _log.Do(["PFADD", "k", .. Enumerable.Range(0, 200).Select(number => $"{number}")]);
        var good = Bytes(_log.Get("k")!);
        for (var i = 0; i < 2_000; i++)
        {
            var bytes = good.ToArray();
            for (var flips = 1 + random.Below(4); flips > 0; flips--) bytes[16 + random.Below(bytes.Length - 16)] = (byte)random.Next();
            _log.Run(writer => writer.Set("k"u8, bytes));
            Assert.Matches("^([0-9]+|-INVALIDOBJ.*)$", _log.Do("PFCOUNT", "k"));
            Assert.Matches("^([01]|-INVALIDOBJ.*)$", _log.Do("PFADD", "k", $"{i}"));
        }
    }
}
