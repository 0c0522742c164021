using System.Text;
using AkkaKv.Core.Search;

namespace AkkaKv.Core.Tests.Search;

public sealed class EnglishStemmerTests
{
    [Theory]
    [InlineData("classes:class ponies:poni ties:tie cats:cat gas:gas gaps:gap bus:bus glass:glass cafés:café")]
    [InlineData("agreed:agre feed:feed hoped:hope hopping:hop sing:sing troubled:troubl sized:size filing:file falling:fall snowed:snow")]
    [InlineData("cry:cri by:by say:say saying:say youth:youth enjoying:enjoy yes:yes")]
    [InlineData("relational:relat conditional:condit hopefulness:hope analogies:analog quickly:quick happily:happili ability:abil")]
    [InlineData("electrical:electr formative:format adoption:adopt opinion:opinion replacement:replac controlling:control rate:rate")]
    [InlineData("generously:generous communication:communic arsenal:arsenal skies:sky dying:die news:news herrings:herring")]
    [InlineData("a:a ed:ed ies:ie ing:ing 1990:1990 x_s:x_s")]
    public void Words_have_the_stems_of_the_Snowball_algorithm(string pairs) =>
        Assert.All(pairs.Split(' ').Select(static pair => pair.Split(':')), static pair => Assert.Equal(pair[1], StemOf(pair[0])));

    [Fact]
    public void Any_term_has_a_stem_that_is_no_longer()
    {
        var random = new Random(1);
        string[] parts = [.. "a e y s b l li ed ing eed ies at ion ogi ative é gener".Split(' '), new string('x', 30)];
        for (var i = 0; i < 20_000; i++)
        {
            var word = string.Concat(random.GetItems(parts, random.Next(1, 6)));
            Assert.InRange(StemOf(word).Length, 1, word.Length);
        }
    }

    private static string StemOf(string word) =>
        Encoding.UTF8.GetString(EnglishStemmer.StemOf(Encoding.UTF8.GetBytes(word), new byte[EnglishStemmer.WordBytesMax]));
}
