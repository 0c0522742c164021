using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Tests.State.Collections;

public sealed class PagePoolTests
{
    /// <summary>With many different lengths, the pool exceeds its limit and is cleared several times.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(5_000)]
    public void Page_is_never_rented_twice(int lengths)
    {
        var (pool, random) = (new PagePool(), new TestRandom(1));
        var (inUse, seen, reused) = (new List<byte[]>(), new HashSet<byte[]>(), 0);
        for (var i = 0; i < 20_000; i++)
        {
            if (inUse.Count == 0 || (inUse.Count < 100 && random.Below(2) == 0))
            {
                var length = 1 + random.Below(lengths);
                var page = pool.Rent(length);
                Assert.Equal(length, page.Length);
                Assert.DoesNotContain(inUse, other => other == page);
                inUse.Add(page);
                if (!seen.Add(page)) reused++;
            }
            else
            {
                var at = random.Below(inUse.Count);
                pool.Return(inUse[at]);
                inUse.RemoveAt(at);
            }
        }

        Assert.True(reused > 500, $"{reused} pages were used again");
    }
}
