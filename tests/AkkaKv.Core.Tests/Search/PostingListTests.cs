using System.Text;
using AkkaKv.Core.Search;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Tests.Search;

[Trait("Speed", "Slow")]
public sealed class PostingListTests
{
    private static readonly byte[][] Terms = [.. new[] { "", "a", "ab", "b", new string('x', 2000) }.Select(Encoding.ASCII.GetBytes)];

    /// <summary>The lists first grow, and then shrink to nothing, so blocks are split and merged at every position.</summary>
    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 1L << 36)]
    public void Random_changes_match_a_model(bool isInPlace, long idStep)
    {
        var (random, tree, writer) = (new Random(1), default(Tree), isInPlace ? new TreeWriter() : null);
        var models = Terms.Select(static _ => new SortedDictionary<long, int>()).ToArray();
        writer?.Acquire();
        for (var step = 0; step < 20_000 || models.Any(static model => model.Count > 0); step++)
        {
            var term = random.Next(Terms.Length);
            var (model, removes) = (models[term], step >= 20_000 || random.Next(3) == 0);
            var id = removes && model.Count > 0 && step >= 20_000 ? model.Keys.ElementAt(random.Next(model.Count))
                : idStep * (step % 2 == 0 ? random.Next(1, 1500) : 1500 + (step / 10));
            var (before, frequency) = (model.Count, removes ? 0 : random.Pick([1, 1, 2, 300, int.MaxValue]));
            if (removes) model.Remove(id);
            else model[id] = frequency;

            Assert.Equal((before, model.Count), PostingLists.Set(ref tree, Terms[term], new Posting(id, frequency), writer));
            if (step % 97 == 0) Assert.Equal(model.Select(static pair => new Posting(pair.Key, pair.Value)), Read(tree, Terms[term]));
            Assert.InRange(tree.Count, 0, Terms.Length + (models.Sum(static one => one.Count) / 12));
        }

        Assert.True(tree.IsEmpty);
    }

    private static List<Posting> Read(Tree tree, byte[] term)
    {
        var postings = new List<Posting>();
        for (var block = PostingLists.Seek(tree, term, id: 0); PostingLists.IsOf(block, term); block.MoveNext())
            foreach (var posting in PostingLists.PostingsAt(block)) postings.Add(posting);
        return postings;
    }
}
