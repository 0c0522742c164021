using AkkaKv.Core.Sharding;

namespace AkkaKv.Core.Tests.Sharding;

public sealed class MoveLimitsTests
{
    [Theory]
    [InlineData(1_000_000, 1_000_000, 800)]
    [InlineData(12_000, 1_000_000, 200)]
    [InlineData(1_000_000, 10_000, 300)]
    [InlineData(1, 0, 100)]
    public void Window_has_one_to_eight_chunks_as_the_rate_and_the_data_allow(long bytesPerSecond, long dataBytes, int expected) =>
        Assert.Equal(expected, new MoveLimits { ChunkBytes = 100 }.WindowBytes(bytesPerSecond, dataBytes));
}
