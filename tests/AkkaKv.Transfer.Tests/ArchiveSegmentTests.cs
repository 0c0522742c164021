using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Transfer.Tests;

public sealed class ArchiveSegmentTests
{
    private static readonly ClusterId Store = new(new Guid("00112233-4455-6677-8899-aabbccddeeff"));

    [Fact]
    public void Segment_keeps_its_entries_checksums_and_time()
    {
        var segment = ArchiveSegment.Decode(Sample().Encode(), Store);

        Assert.Equal(Encode(9, 10, 11), Encode([.. segment.Entries]));
        Assert.Equal([new(new LogIndex(10), new StateChecksum(77))], segment.Checksums.ToList());
        Assert.Equal("0000000000000011-0000000000000009-19700101T000010.999Z.log", $"{segment.Name}");
        Assert.Equal(segment.Name, SegmentName.TryParse($"{segment.Name}"));
    }

    [Fact]
    public void Every_truncation_extension_and_flipped_bit_is_rejected()
    {
        var file = Sample().Encode();
        AssertInvalid([.. file, 0]);
        for (var i = 0; i < file.Length; i++)
        {
            AssertInvalid(file[..i]);
            AssertInvalid([.. file[..i], (byte)(file[i] ^ (1 << (i % 8))), .. file[(i + 1)..]]);
        }

        Assert.Contains("another store", Assert.Throws<InvalidDataException>(() => ArchiveSegment.Decode(file, ClusterId.None)).Message);
        Assert.Throws<InvalidDataException>(() => Sample().Add(Encode(13)));

        static void AssertInvalid(byte[] damaged) => Assert.Throws<InvalidDataException>(() => ArchiveSegment.Decode(damaged, Store));
    }

    [Theory]
    [InlineData("1-3 4-9", "1-9")]
    [InlineData("1-9 2-3 5-12", "1-12")]
    [InlineData("1-3 4-3 4-3 4-5 8-7", "1-5 8-7")]
    [InlineData("1-3 5-9 10-10", "1-3 5-10")]
    public void Overlapping_segments_are_joined_and_gaps_remain(string segments, string expected)
    {
        var names = segments.Split(' ').Select(static range => range.Split('-').Select(long.Parse).ToList())
            .Select(static range => new SegmentName(new LogIndex(range[0]), new LogIndex(range[1]), 0));

        Assert.Equal(expected, string.Join(' ', LogArchive.Join([.. names]).Select(static range => $"{range.First}-{range.Last}")));
    }

    private static ArchiveSegment Sample()
    {
        var segment = new ArchiveSegment(Store);
        segment.Add(Encode(9, 10));
        segment.Confirm(10_500, new StateChecksum(77));
        segment.Add(Encode(11));
        return segment;
    }

    /// <summary>Each entry's timestamp is its index in seconds.</summary>
    private static byte[] Encode(params long[] indexes) => Encode(Array.ConvertAll(
        indexes, static index => new Entry(new(new Epoch(1, 0, 1), new(index)), 1000 * index, EntryKind.Requests, new byte[index])));

    private static byte[] Encode(Entry[] entries)
    {
        var bytes = new ArrayBufferWriter<byte>();
        Array.ForEach(entries, entry => EntryCodec.Write(entry, bytes));
        return bytes.WrittenSpan.ToArray();
    }
}
