using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.State;

public sealed class NameMapTests
{
    /// <summary>The batches repeat names, and outgrow a page, the sequenced form and its longest value.</summary>
    [Theory]
    [InlineData(5, 12, 512)]
    [InlineData(300, 66, 512)]
    [InlineData(30, 4, 20)]
    public void Batch_gives_the_same_bytes_as_single_writes(int names, int lengthMax, int sequencedMax)
    {
        var (random, tree) = (new Random(1), default(Tree));
        for (var batch = 0; batch < 400; batch++)
        {
            if (!new NameMap(tree).MayAppend(1, sequencedMax)) tree = default;
            var (pairs, expected) = (new OwnedArguments(), tree);
            for (var i = random.Next(12); i >= 0; i--)
            {
                var (name, value) = (TestLog.Bytes($"{random.Next(names)}"), new byte[random.Next(lengthMax)]);
                random.NextBytes(value);
                pairs.Add(name);
                pairs.Add(value);
                expected = new NameMap(expected).Put(name, value, sequencedMax, writer: null);
            }

            tree = new NameMap(tree).PutAll(pairs.Arguments, sequencedMax, new TreeWriter());

            Assert.Equal(BytesOf(expected), BytesOf(tree));
        }
    }

    private static byte[] BytesOf(Tree tree)
    {
        var bytes = new byte[tree.Bytes];
        tree.CopyTo(bytes);
        return bytes;
    }
}
