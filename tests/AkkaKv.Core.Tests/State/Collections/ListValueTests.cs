using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Tests.State.Collections;

/// <summary>Compares <see cref="ListValue"/> with a simple list model.</summary>
[Trait("Speed", "Slow")]
public sealed class ListValueTests
{
    [Theory]
    [InlineData(10, Page.BytesMax)]
    [InlineData(100, 3_200)]
    [InlineData(1_000, Page.OnlyPageBytesMax)]
    public void Longer_elements_have_larger_pages_up_to_a_limit(int elementBytes, int pageBytes)
    {
        var list = default(ListValue);
        for (var i = 0; i < 2_000; i++) list = list.Push(new byte[elementBytes], isLeft: i % 2 == 0);

        Assert.InRange(list.Elements.At(500).CurrentPage.Length, pageBytes - elementBytes - 3, pageBytes);
    }

    /// <summary>A push to the tail skips over all elements of the last page, and one command may push 32,000 elements.</summary>
    [Fact]
    public void A_long_element_makes_no_larger_page_for_short_ones()
    {
        var list = default(ListValue);
        for (var i = 0; i < 10_000; i++) list = list.Push(new byte[i % 300 == 0 ? 127 : 0], isLeft: false);

        for (var i = 3_000; i < 10_000; i += 100) Assert.InRange(list.Elements.At(i).CurrentPage.Length, 1, Page.BytesMax);
    }

    [Theory]
    [InlineData(1, 30, 20)]
    [InlineData(2, 3_000, 20)]
    [InlineData(3, 20_000, 5)]
    [InlineData(4, 300, 3_000)]
    [InlineData(5, 10, 20_000)]
    [InlineData(6, 1_000, 200)]
    public void List_matches_a_reference_list(int seed, int length, int bytesMax)
    {
        var random = new TestRandom((ulong)seed);
        var model = new List<byte[]>();
        var list = default(ListValue);
        for (var step = 0; step < 1_000; step++)
        {
            var start = random.Below(model.Count + 1);
            var end = start + random.Below(model.Count - start + 1);
            var isLeft = random.OneIn(2);
            switch (random.Below(model.Count > length ? 3 : 10))
            {
                case 0:
                    model = model[..end][start..];
                    list = list.Between(start, end);
                    break;
                case 1:
                    var count = random.Below(Math.Min(100, model.Count + 1));
                    model.RemoveRange(isLeft ? 0 : model.Count - count, count);
                    list = list.Without(count, isLeft);
                    break;
                case 2:
                    var removed = Enumerable.Range(start, end - start).Where(_ => random.OneIn(1 + (step % 50))).ToArray();
                    foreach (var index in removed.Reverse()) model.RemoveAt(index);
                    list = new ListValue(list.Elements.Without([.. removed.Select(index => (long)index)]));
                    break;
                default:
                    for (var i = random.Below(1 + Math.Min(1_000, length / 5)); i >= 0; i--)
                    {
                        var element = new byte[random.Below(bytesMax)];
                        element.AsSpan().Fill((byte)step);
                        model.Insert(isLeft ? 0 : model.Count, element);
                        list = list.Push(element, isLeft);
                    }

                    break;
            }

            if (step % 10 == 0) Check(list, model);
        }
    }

    /// <summary>Trimming both ends of a long list must not leave a tall tree with few elements.</summary>
    [Fact]
    public void Short_slice_of_a_long_list_is_a_shallow_tree()
    {
        var list = default(ListValue);
        for (var i = 0; i < 200_000; i++) list = list.Push([1, 2, 3, 4], isLeft: false);
        for (var start = 0L; start < list.Count - 10; start += 997)
        {
            var part = list.Between(start, start + 10).Push([1], isLeft: true).Push([1], isLeft: false);
            Assert.InRange(part.Elements.First.Depth, 0, 1);
        }
    }

    private static void Check(ListValue list, List<byte[]> model)
    {
        Assert.Equal(model.Count, list.Count);
        TreeTests.CheckNodes(list.Elements);
        var cursor = list.Elements.First;
        foreach (var element in model)
        {
            Assert.True(cursor.Value.SequenceEqual(element));
            cursor.MoveNext();
        }
    }
}
