using System.Buffers;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

public sealed class DataFileTests
{
    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);

    [Theory]
    [InlineData(1)]
    [InlineData(130)]
    [InlineData(5_000)]
    [InlineData(100_000)]
    [InlineData(BlockTail.LengthMin)]
    public void Values_of_each_size_verify_and_load(int length)
    {
        var (file, bytes, digest) = Encode(length);
        var (verifier, loaded) = (new DataFileDecoder(file), new KeyValueState(TestLog.Cluster));
        var loader = new SnapshotItemLoader(loaded, onItem: null, new Lock());

        Read(verifier, bytes);
        var group = LiveItemLoader.AddGroup(file, loaded.TableOf(0)!, values: null);
        Read(new DataFileDecoder(file, new LiveItemLoader(file, group, loader)), bytes);

        Assert.Null(loader.Complete());
        Assert.Equal(digest, verifier.Digest);
        Assert.Equal(ItemsOf(_log.State).Select(StateDigest.HashOf), ItemsOf(loaded).Select(StateDigest.HashOf));

        // Long collections are not separate, and each of their blocks has a frame.
        var frameBytes = length > DataFileFormat.CollectionBytesMax ? length / 4096 : 0;
        Assert.InRange(file.Length, file.KeysOffset + 1, file.ItemBytes + 100 + frameBytes);
    }

    [Fact]
    public void Any_flipped_bit_is_reported_as_damage()
    {
        var (file, bytes, _) = Encode(130);
        for (var bit = 0; bit < 8 * bytes.Length; bit++)
        {
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.Throws<SnapshotDamagedException>(() => Read(new DataFileDecoder(file), bytes));
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
        }
    }

    private static void Read(DataFileDecoder decoder, byte[] bytes) =>
        decoder.Read((offset, destination) => bytes.AsSpan((int)offset, destination.Length).CopyTo(destination));

    private static List<Item> ItemsOf(KeyValueState state)
    {
        var items = new List<Item>();
        state.Scan(0, int.MaxValue, items);
        return items;
    }

    private (DataFile File, byte[] Bytes, ulong Digest) Encode(int length)
    {
        var value = new string('v', length);
        string[][] commands =
        [
            ["SET", "short", "1"], ["SET", "string", value, "EX", "99"], ["RPUSH", "list", "a", value], ["HSET", "hash", "f", value],
            ["ZADD", "sorted", "1", value], ["XADD", "stream", "*", "f", value], ["HSETEX", "times", "EX", "9", "FIELDS", "1", "f", value],
            ["BF.INSERT", "filter", "CAPACITY", $"{length}", "ITEMS", .. Enumerable.Range(0, 100).Select(static item => $"{item}")],
        ];
        foreach (var command in commands) _log.RunEvenIfLarge(writer => writer.Add(command));
        var (items, output) = (ItemsOf(_log.State), new ArrayBufferWriter<byte>());
        Assert.Equal(commands.Length, items.Count);
        var encoder = new DataFileEncoder(database: 0, output);
        items.ForEach(encoder.Add);
        var keysOffset = encoder.Complete();
        var id = new DataFileId(_log.State.AppliedIndex, Hash: 0);
        var file = new DataFile(0, id, output.WrittenCount, keysOffset, items.Count, items.Sum(static item => item.SnapshotBytes), [0xFF]);
        return (file, output.WrittenSpan.ToArray(), encoder.Digest);
    }
}
