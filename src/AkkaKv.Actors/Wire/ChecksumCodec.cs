using System.Collections.Immutable;
using System.Runtime.Serialization;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Actors;

/// <summary>
/// The fields at the end of heartbeats and their acknowledgements that compare checksums (rule R25). Older builds skip them and send none.
/// <code>
/// round   present u8 | probe index, sample, disputed u8, same build u8, list of ordinals u8
/// report  present u8 | sample, divergence u8, build u64, copy u8
/// sample  present u8 | index, checksum u64
/// </code>
/// </summary>
internal static class ChecksumCodec
{
    public static WireWriter Write(WireWriter writer, ChecksumRound? round)
    {
        writer.Bool(round is not null);
        if (round is null)
            return writer;
        Write(writer.Index(round.Probe), round.Agreed).Bool(round.IsDisputed).Bool(round.IsSameBuild).Int32(round.Diverged.Length);
        foreach (var replica in round.Diverged)
            writer.Byte(replica.Ordinal);
        return writer;
    }

    public static WireWriter Write(WireWriter writer, ChecksumReport? report) => report is null
        ? writer.Bool(false)
        : Write(writer.Bool(true), report.Sample).Byte((byte)report.Divergence).UInt64(report.Build).Bool(report.IsCopy);

    public static ChecksumRound? ReadRound(ref WireReader reader)
    {
        if (!reader.Bool())
            return null;
        var (probe, agreed, isDisputed, isSameBuild) = (reader.Index(), ReadSample(ref reader), reader.Bool(), reader.Bool());
        var count = reader.Count(itemBytesMin: 1);
        var diverged = ImmutableArray.CreateBuilder<ReplicaId>(count);
        for (var i = 0; i < count; i++)
            diverged.Add(reader.Replica());
        return new ChecksumRound(probe, agreed, isDisputed, isSameBuild, diverged.MoveToImmutable());
    }

    public static ChecksumReport? ReadReport(ref WireReader reader)
    {
        if (!reader.Bool())
            return null;
        var (sample, divergence) = (ReadSample(ref reader), (Divergence)reader.Byte());
        return Enum.IsDefined(divergence)
            ? new ChecksumReport(sample, divergence, reader.UInt64(), reader.Bool())
            : throw new SerializationException($"Unknown divergence state {(byte)divergence}.");
    }

    private static WireWriter Write(WireWriter writer, ChecksumSample? sample) =>
        sample is var (index, checksum) ? writer.Bool(true).Index(index).UInt64(checksum.Value) : writer.Bool(false);

    private static ChecksumSample? ReadSample(ref WireReader reader) =>
        reader.Bool() ? new ChecksumSample(reader.Index(), new StateChecksum(reader.UInt64())) : null;
}
