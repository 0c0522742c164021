using AkkaKv.Core;
using AkkaKv.Gateway.Search;

namespace AkkaKv.Gateway.Tests.Commands;

public sealed class IndexSaverTests
{
    [Theory]
    [InlineData(DiskRoom.Enough, 1_456L, 100)]
    [InlineData(DiskRoom.Enough, 1_000L, 0)]
    [InlineData(DiskRoom.Enough, null, 0)]
    [InlineData(DiskRoom.Enough, 255L, -1)]
    [InlineData(DiskRoom.Low, 9_000L, -1)]
    [InlineData(DiskRoom.None, null, -1)]
    public void Files_get_only_the_megabytes_that_the_data_does_not_need(DiskRoom room, long? free, long spare) =>
        Assert.Equal(spare, IndexSaver.UsableDiskBytes(room, free << 20, dataBytes: 1_000 << 20) >> 20);

    [Fact]
    public void File_is_replaced_only_by_a_complete_one()
    {
        using var folder = new TemporaryFolder();
        var files = CacheDirectory.OfIndexes(folder.At("indexes"), static () => 1L << 30, static _ => { });
        Assert.NotNull(files.FindFreeBytes());

        Assert.True(files.TryWrite("a", bytes: 1, static output => output.WriteByte(1)));
        Assert.True(files.TryWrite("a", bytes: 1, static output => output.WriteByte(2)));
        Assert.False(files.TryWrite("a", bytes: 1, static _ => throw new IOException("No space left on device")));

        Assert.Equal(["a"], files.List());
        Assert.Equal("2", files.Read("a", static input => $"{input.ReadByte()}"));
    }
}
