using System.Collections.Immutable;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using BenchmarkDotNet.Attributes;

namespace AkkaKv.Benchmarks.Micro;

/// <summary>Measures encoding and decoding of replication messages.</summary>
[MemoryDiagnoser]
public class WireBenchmarks
{
    private Message.Replicate _message = null!;
    private byte[] _bytes = [];

    [GlobalSetup]
    public void Prepare()
    {
        var key = 0;
        _message = new Message.Replicate(
            new Epoch(1, 0, 1), LogPosition.Start, ImmutableArray.Create(Entries.Create(1, 16, ref key)), LogIndex.Zero);
        _bytes = PeerMessageCodec.Encode(new PeerMessage(new ReplicaId(0), Part.Leader, _message)).ToArray();
    }

    /// <summary>Encodes a message with one entry of 16 writes.</summary>
    [Benchmark]
    public int WriteReplicate() => PeerMessageCodec.Encode(new PeerMessage(new ReplicaId(0), Part.Leader, _message)).Length;

    [Benchmark]
    public object? ReadReplicate() => PeerMessageCodec.Decode(_bytes, new ReplicaId(0));
}
