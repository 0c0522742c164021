using System.Runtime.Serialization;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Actors.Tests.Wire;

/// <summary>The memory limit and the checksum fields follow the fields that older builds know, and may be absent together.</summary>
public sealed class ChecksumCodecTests
{
    /// <summary>The least length of the newer fields: the memory limit, and the flag that no checksum follows.</summary>
    public const int ExtensionBytesMin = sizeof(long) + 1;

    private static readonly ChecksumSample Sample = new(new LogIndex(7), new StateChecksum(ulong.MaxValue - 1));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_heartbeat_carries_the_round(bool flag)
    {
        var plain = (Message.Heartbeat)SampleMessages.Of(typeof(Message.Heartbeat));
        var round = new ChecksumRound(new LogIndex(9), flag ? Sample : null, flag, !flag, [new ReplicaId(1), new ReplicaId(4)]);

        AssertExtends(plain, plain with { Checksums = round, CommandMemoryBytesMax = 1 << 30 });
    }

    [Theory]
    [InlineData(Divergence.None)]
    [InlineData(Divergence.Detected)]
    [InlineData(Divergence.Repairing)]
    public void An_acknowledgement_carries_the_report(Divergence divergence)
    {
        var plain = (Message.HeartbeatAcknowledged)SampleMessages.Of(typeof(Message.HeartbeatAcknowledged));
        var isHealthy = divergence == Divergence.None;
        var report = new ChecksumReport(isHealthy ? Sample : null, divergence, Build: 99, isHealthy);

        AssertExtends(plain, plain with { Checksum = report, CommandMemoryBytesMax = 1 << 30 });
    }

    private static void AssertExtends(Message plain, Message extended)
    {
        var (older, bytes) = (Encode(plain)[..^ExtensionBytesMin], Encode(extended));

        Assert.Equal(DeepText.Of(extended), Decode(bytes));
        Assert.Equal(older, bytes[..older.Length]);
        Assert.Equal(DeepText.Of(plain), Decode(older));
        for (var length = older.Length + 1; length < bytes.Length; length++)
            Assert.Throws<SerializationException>(() => Decode(bytes[..length]));
    }

    private static byte[] Encode(Message message) => PeerMessageCodec.Encode(new PeerMessage(default, Part.Leader, message)).ToArray();

    private static string Decode(byte[] bytes) => DeepText.Of(PeerMessageCodec.Decode(bytes, default)!.Message);
}
