using System.Buffers.Binary;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations.Costs;

/// <summary>A compressed payload of RESTORE costs far more than its length, also if it turns out to be invalid (rule R27).</summary>
public sealed class PayloadCostTests
{
    private const byte Compressed = 0xC3;
    private const int Calls = 8;

    /// <summary>Each payload announces two strings, and has only the first.</summary>
    [Theory]
    [InlineData((byte)DumpType.List, 100_000, 100_000)]
    [InlineData((byte)DumpType.List, 2_000_000, 2_000_000)]
    [InlineData((byte)DumpType.Set, 2_000_000, 2_000_000)]
    [InlineData((byte)DumpType.List, 1, 30_000_000)]
    public void Invalid_payload_allocates_no_more_than_it_is_charged(byte type, int length, int claimedLength)
    {
        var packed = Pack(length);
        var payload = PayloadOf([type, 2, Compressed, .. LengthOf(packed.Length), .. LengthOf(claimedLength), .. packed]);
        var log = TestLog.AtLevel(FeatureLevel.Current);
        string[] script = ["EVAL", $"for i = 1, {Calls} do redis.pcall('RESTORE', KEYS[1], 0, ARGV[1]) end return 1", "1", "k", payload];
        Assert.Equal("1", log.RunEvenIfLarge(writer => writer.Add(script)));

        var start = Cost.Read(log.State.WorkDone);
        log.RunEvenIfLarge(writer => writer.Add(script));

        Assert.Null((Cost.Read(log.State.WorkDone) - start).FindAllocation(factor: 8, freeBytes: 256 * 1024));
        Assert.Equal("-ERR Bad data format", log.RunEvenIfLarge(writer => writer.Add(["RESTORE", "k", "0", payload])));
    }

    /// <summary>Returns one literal, and the longest back references that repeat it.</summary>
    private static byte[] Pack(int length)
    {
        const int CountMin = 9, CountMax = 264;
        List<byte> packed = [0, (byte)'a'];
        for (var left = length - 1; left > 0; left -= CountMax) packed.AddRange([0xE0, (byte)(Math.Min(left, CountMax) - CountMin), 0]);
        return [.. packed];
    }

    private static byte[] LengthOf(int length)
    {
        var bytes = new byte[DumpedLength.BytesMax];
        return bytes[..DumpedLength.Write(bytes, (ulong)length)];
    }

    private static string PayloadOf(byte[] value)
    {
        byte[] payload = [.. value, 9, 0, .. new byte[sizeof(ulong)]];
        BinaryPrimitives.WriteUInt64LittleEndian(payload.AsSpan(^sizeof(ulong)), Crc64.Compute(payload.AsSpan(..^sizeof(ulong))));
        return TestLog.Text(payload);
    }
}
