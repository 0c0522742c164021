using System.Text;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests that commands which avoid decoding a long argument keep the replies of their feature level.</summary>
public sealed class LongArgumentReplyTests
{
    /// <summary>A letter, a line end and an invalid byte, and what an error makes of them.</summary>
    private const string Part = "a\n\u00FFb", ShownPart = "a \uFFFDb";

    [Theory]
    [InlineData("XGROUP SETID s # 0", "NOGROUP No such consumer group '#' for key name 's'")]
    [InlineData("XINFO CONSUMERS s #", "NOGROUP No such consumer group '#' for key name 's'")]
    [InlineData("XPENDING s #", "NOGROUP No such key 's' or consumer group '#'")]
    [InlineData("XPENDING # g", "NOGROUP No such key '#' or consumer group 'g'")]
    [InlineData("XREADGROUP GROUP # c STREAMS s >", "NOGROUP No such key 's' or consumer group '#' in XREADGROUP with GROUP option")]
    [InlineData("XCLAIM s g c 0 1-0 #", "ERR Unrecognized XCLAIM option '#'")]
    public void Stream_error_quotes_a_whole_argument_only_below_level_8(string command, string error)
    {
        foreach (var (level, shownParts) in new[] { (FeatureLevel.V5, 5000), (FeatureLevel.V7, 5000), (FeatureLevel.V8, 256) })
        {
            var log = TestLog.AtLevel(level);
            log.Do("XADD", "s", "1-0", "field", "value");
            var reply = log.Do(["EVAL", "return redis.pcall(unpack(ARGV))", "0", .. command.Replace("#", Repeat(Part, 5000)).Split(' ')]);
            Assert.Equal("-" + error.Replace("#", Repeat(ShownPart, shownParts)), reply);
        }
    }

    /// <summary>The reader reports the short text, and the parser itself the long one.</summary>
    [Theory]
    [InlineData("tru")]
    [InlineData("[1 ,\n nul")]
    [InlineData("[true,false,null,,f")]
    [InlineData("{\"a\" : fals")]
    [InlineData("{\"a\":null, t")]
    [InlineData("true t")]
    public void Misspelled_JSON_literal_has_the_same_error_before_a_long_rest_that_it_does_not_copy(string text)
    {
        const int RestBytes = 1_000_000;
        var log = TestLog.AtLevel(FeatureLevel.V7);
        var expected = log.Do("JSON.SET", "k", "$", text + "x");
        string[] command = ["JSON.SET", "k", "$", text.PadRight(RestBytes, 'x')];
        var entry = log.NextEntry(log.RequestBytes(log.Session, sequence: 2, low: 2, writer => writer.Add(command)));
        log.State.MarkPending(entry);

        var before = GC.GetAllocatedBytesForCurrentThread();
        log.State.Apply(entry, log);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, RestBytes);
        Assert.Contains("expected valid JSON", expected, StringComparison.Ordinal);
        Assert.Equal(expected, log.LastResults);
    }

    [Theory]
    [InlineData("My_Function1")]
    [InlineData("\u00E2\u0084\u00AAey")]
    [InlineData("\u00C4\u00B0\u00C3\u0089\u00F0\u009F\u0098\u0080\u00F0\u009F\u00FFZ\u00E2\u0084")]
    public void Key_of_a_function_is_its_decoded_name_in_lower_case_ASCII(string name) => Assert.Equal(
        Encoding.ASCII.GetBytes(Encoding.UTF8.GetString(TestLog.Bytes(name)).ToLowerInvariant()), Libraries.KeyOf(TestLog.Bytes(name)));

    [Fact]
    public void Function_with_the_longest_name_is_found_and_a_longer_name_is_not()
    {
        var (log, name) = (TestLog.AtLevel(FeatureLevel.V7), new string('f', 200));
        log.Do("FUNCTION", "LOAD", $"#!lua name=library\nredis.register_function('{name}', function() return 7 end)");
        Assert.Equal("7", log.Do("FCALL", name.ToUpperInvariant(), "0"));
        Assert.All([201, 100_000], length => Assert.Equal("-ERR Function not found", log.Do("FCALL", new string('f', length), "0")));
    }

    private static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));
}
