using System.Runtime.Serialization;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Actors.Tests.Wire;

/// <summary>Heartbeats and their acknowledgements are read with each extension that older builds omit, and without it.</summary>
public sealed class HeartbeatCodecTests
{
    /// <summary>The least length of the first extension: the memory limit, and the flag that no checksum follows.</summary>
    private const int ChecksumBytesMin = sizeof(long) + 1;
    private const int FirstLevelBytes = 1;
    private const int ClockLeadBytes = 8;

    private static readonly ChecksumSample Sample = new(new LogIndex(7), new StateChecksum(ulong.MaxValue - 1));
    private static readonly PrimaryChoice Primary = new(Generation: 6, new ReplicaId(2));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Heartbeat_carries_checksums_health_primary_and_first_level(bool flag)
    {
        var plain = (Message.Heartbeat)SampleMessages.Of(typeof(Message.Heartbeat));
        var round = new ChecksumRound(new LogIndex(9), flag ? Sample : null, flag, !flag, [new ReplicaId(1), new ReplicaId(4)]);
        var extended = plain with { Checksums = round, CommandMemoryBytesMax = 1 << 30 };
        var peers = plain.Peers.Select(static peer =>
            peer with { Condition = PeerCondition.CutOff, AckTime = TimeSpan.FromTicks(5), DiskWait = TimeSpan.FromTicks(6) });
        var withHealth = extended with { IsStalled = flag, IsStandby = !flag, HasQuorum = flag, Peers = [.. peers] };
        var withPrimary = withHealth with { Primary = flag ? Primary : PrimaryChoice.Pending };

        var withLevel = withPrimary with { SetsFirstLevel = flag };
        AssertExtends(plain, extended, withHealth, withPrimary, withLevel, withLevel with { ClockLead = 7 });
    }

    [Theory]
    [InlineData(Divergence.None)]
    [InlineData(Divergence.Detected)]
    [InlineData(Divergence.Repairing)]
    public void Acknowledgement_carries_checksum_health_primary_and_first_level(Divergence divergence)
    {
        var plain = (Message.HeartbeatAcknowledged)SampleMessages.Of(typeof(Message.HeartbeatAcknowledged));
        var isHealthy = divergence == Divergence.None;
        var report = new ChecksumReport(isHealthy ? Sample : null, divergence, Build: 99, isHealthy);
        var extended = plain with { Checksum = report, CommandMemoryBytesMax = 1 << 30 };
        var withHealth = extended with { Health = new ReplicaHealth(TimeSpan.FromSeconds(3), new ReplicaSet(0x8000_0005)) };
        var withPrimary = withHealth with { Primary = Primary, IsDraining = isHealthy };

        var withLevel = withPrimary with { AwaitsFirstLevel = !isHealthy };
        AssertExtends(plain, extended, withHealth, withPrimary, withLevel, withLevel with { ClockLead = -7 });
    }

    /// <summary>Returns the least length of the fields that older builds omit from a message.</summary>
    internal static int OptionalBytes(Message message) =>
        HealthBytes(message) is > 0 and var health ? ChecksumBytesMin + health + LastBytesMin(message) : 0;

    /// <summary>Returns the least length of the fields after the health.</summary>
    private static int LastBytesMin(Message message) => (message is Message.Heartbeat ? 1 : 2) + FirstLevelBytes + ClockLeadBytes;

    private static int HealthBytes(Message message) => message switch
    {
        Message.Heartbeat heartbeat => 3 + (heartbeat.Peers.Length * 17),
        Message.HeartbeatAcknowledged => 12,
        _ => 0,
    };

    private static void AssertExtends(
        Message plain, Message withChecksums, Message withHealth, Message withPrimary, Message withFirstLevel, Message withClockLead)
    {
        var bytes = Encode(withClockLead);
        var ends = new Dictionary<int, Message>
        {
            [Encode(plain).Length - OptionalBytes(plain)] = plain,
            [Encode(withHealth).Length - LastBytesMin(plain) - HealthBytes(plain)] = withChecksums,
            [Encode(withHealth).Length - LastBytesMin(plain)] = withHealth,
            [bytes.Length - ClockLeadBytes - FirstLevelBytes] = withPrimary,
            [bytes.Length - ClockLeadBytes] = withFirstLevel,
            [bytes.Length] = withClockLead,
        };

        for (var length = 0; length <= bytes.Length; length++)
        {
            if (ends.TryGetValue(length, out var expected))
                Assert.Equal(DeepText.Of(expected), Decode(bytes[..length]));
            else
                Assert.Throws<SerializationException>(() => Decode(bytes[..length]));
        }
    }

    private static byte[] Encode(Message message) => PeerMessageCodec.Encode(new PeerMessage(default, Part.Leader, message)).ToArray();

    private static string Decode(byte[] bytes) => DeepText.Of(PeerMessageCodec.Decode(bytes, default)!.Message);
}
