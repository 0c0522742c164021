using AkkaKv.Core.Search;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

public sealed class PrefixTreeTests
{
    [Fact]
    public void Tree_finds_what_a_list_of_the_prefixes_finds()
    {
        var (random, tree, list) = (new Random(1), new PrefixTree<int>(), new List<(string Prefix, int Value)>());
        string NewText() => random.GetString("ab", random.Next(8));
        void Remove(int at)
        {
            var (prefix, value) = list[at];
            Assert.Equal(list.Count(one => one.Prefix == prefix), tree.Remove(TestLog.Bytes(prefix), value));
            list.RemoveAt(at);
        }

        for (var step = 0; step < 5000; step++)
        {
            var (prefix, key) = (NewText(), NewText());
            list.Add((prefix, step));
            Assert.Equal(list.Count(one => one.Prefix == prefix), tree.Add(TestLog.Bytes(prefix), step));
            while (list.Count > random.Next(40)) Remove(random.Next(list.Count));

            var expected = list.Where(one => key.StartsWith(one.Prefix, StringComparison.Ordinal)).OrderBy(static one => one.Prefix.Length);
            Assert.Equal(expected.Select(static one => one.Value), tree.Find(TestLog.Bytes(key)));
            Assert.Equal(list.Count == 0, tree.IsEmpty);
        }
    }
}
