using System.Buffers.Binary;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;

namespace AkkaKv.Transfer;

/// <summary>
/// The format of a backup of a deployment, which holds one snapshot for each shard. Numbers are little-endian.
/// <code>
/// preamble   "AKKV-SNP", version u32: 1001, or 1002 if shards were left out
/// parts      the number of snapshots i32
/// frame...   part i32, length i32, the next bytes of that part's snapshot
/// </code>
/// The parts are interleaved, because a server abandons a snapshot that is not read. Frames need no checksum: a wrong number or length
/// damages a snapshot, which has its own. Releases without shards reject the version.
/// </summary>
internal static class DeploymentBackupFormat
{
    /// <summary>Far above <see cref="SnapshotFormat.Version"/>, with which it shares its position.</summary>
    private const int Version = 1001;
    private const int PartialVersion = 1002;

    public static bool IsPreamble(ReadOnlySpan<byte> bytes, out bool isPartial)
    {
        var isSnapshot = bytes.Length == SnapshotFormat.PreambleBytes && bytes.StartsWith(SnapshotFormat.Magic);
        var version = isSnapshot ? BinaryPrimitives.ReadInt32LittleEndian(bytes[SnapshotFormat.Magic.Length..]) : 0;
        isPartial = version == PartialVersion;
        return isPartial || version == Version;
    }

    public static void WriteHeader(BackupFile.ChunkSink sink, int parts, bool isPartial = false)
    {
        sink(SnapshotFormat.Magic);
        WriteInt32(sink, isPartial ? PartialVersion : Version);
        WriteInt32(sink, parts);
    }

    public static void WriteFrame(BackupFile.ChunkSink sink, int part, ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
            return;
        WriteInt32(sink, part);
        WriteInt32(sink, bytes.Length);
        sink(bytes);
    }

    /// <summary>Reads everything after the preamble.</summary>
    /// <exception cref="InvalidDataException">The frames are malformed, or the parts are not those of a whole deployment.</exception>
    /// <exception cref="EndOfStreamException">The content ends inside a frame.</exception>
    /// <exception cref="SnapshotDamagedException">A part is damaged or incomplete.</exception>
    public static BackupContent Read(
        Stream content, bool isPartial, Func<int, SnapshotReader> createReader, byte[] buffer, ProgressReporter? progress)
    {
        var readers = Enumerable.Range(0, ReadPartCount(content)).Select(createReader).ToList();
        foreach (var (part, chunk) in ReadFrames(content, readers.Count, buffer))
        {
            readers[part].Append(chunk.Span);
            progress?.Add(chunk.Length);
        }

        var states = readers.ConvertAll(static reader => reader.Complete());
        return FindMismatch(states.ConvertAll(static state => state.Shard), isPartial ? SlotSet.All : null) is { } mismatch
            ? throw new InvalidDataException(mismatch)
            : new BackupContent(states, readers.Exists(static reader => reader.HasKeys));
    }

    /// <summary>Reads what follows the preamble.</summary>
    public static int ReadPartCount(Stream content) => ReadInt32(content) is { } parts and > 0 and <= ShardDirectory.ShardsMax
        ? parts
        : throw new InvalidDataException("the number of shards is invalid");

    /// <summary>Reads what follows the number of parts. Each chunk is in the buffer, and is valid until the next one.</summary>
    public static IEnumerable<(int Part, ReadOnlyMemory<byte> Chunk)> ReadFrames(Stream content, int parts, byte[] buffer)
    {
        while (ReadInt32(content) is { } part)
        {
            var rest = ReadInt32(content) ?? throw new EndOfStreamException();
            if (part < 0 || part >= parts || rest <= 0)
                throw new InvalidDataException("a frame header is invalid");
            while (rest > 0)
            {
                var chunk = buffer.AsMemory(0, Math.Min(rest, buffer.Length));
                content.ReadExactly(chunk.Span);
                yield return (part, chunk);
                rest -= chunk.Length;
            }
        }
    }

    /// <summary>Returns why snapshots with these states do not hold every slot of one deployment exactly once; null if they do.</summary>
    /// <param name="lacking">The slots that may be missing, together with their shards; null if all shards are needed.</param>
    public static string? FindMismatch(IReadOnlyList<ShardState?> shards, SlotSet? lacking = null)
    {
        if (shards is not [{ } first, ..] || (first.Id != 0 && lacking is null))
            return "shard 0 is missing";
        var covered = SlotSet.Empty;
        foreach (var shard in shards)
        {
            if (shard?.Directory.Deployment != first.Directory.Deployment)
                return "the shards belong to different deployments";
            if (covered.Intersect(shard.Owned) is { IsEmpty: false } doubled)
                return $"slot {doubled.First()} is in two shards";
            covered = covered.Union(shard.Owned);
        }

        // A moving slot belongs to its source until the source releases it. A backup that lacks the source may lack the slot too.
        var missing = SlotSet.All.Except(covered).Except(lacking ?? SlotSet.Empty);
        foreach (var move in lacking is null ? [] : shards.Select(static shard => shard!.Incoming).OfType<IncomingMove>())
            missing = shards.Any(shard => shard!.Id == move.Source) ? missing : missing.Except(move.Slots);
        return missing.IsEmpty ? null : $"slot {missing.First()} is in no shard";
    }

    private static void WriteInt32(BackupFile.ChunkSink sink, int value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, value);
        sink(bytes);
    }

    /// <summary>Returns null at the end of the content.</summary>
    private static int? ReadInt32(Stream content)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        return content.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false) switch
        {
            0 => null,
            sizeof(int) => BinaryPrimitives.ReadInt32LittleEndian(bytes),
            _ => throw new EndOfStreamException(),
        };
    }
}
