using System.Text;

namespace AkkaKv.Resp.Tests;

public sealed class BoundedTextTests
{
    /// <summary>Parts of valid, cut and invalid characters, and line ends.</summary>
    private static readonly byte[] Alphabet = [.. "a\r\n\u00E9\u20AC\U0001F600"u8, 0xFF, 0xED, 0xA0, 0xC0];

    [Fact]
    public void Only_a_prefix_is_decoded()
    {
        var bytes = Encoding.ASCII.GetBytes(new string('a', 5000));
        Assert.Equal((128, 1024), (BoundedText.Quote(bytes).Length, BoundedText.Name(bytes).Length));
        Assert.Equal(["aaa", "aaa", "aaa"], [BoundedText.Utf8(bytes, 3), BoundedText.Latin1(bytes, 3), BoundedText.Ascii(bytes, 3)]);
    }

    [Fact]
    public void Keys_are_short_and_equal_only_for_equal_bytes()
    {
        var text = new byte[100_000];
        byte[][] inputs = [[], text[..1024], text[..1025], text, [.. text[1..], 1], Encoding.Latin1.GetBytes(BoundedText.KeyOf(text))];
        var keys = inputs.Select(static input => BoundedText.KeyOf(input)).ToList();
        Assert.Distinct(keys);
        Assert.Equal(keys, inputs.Select(static input => BoundedText.KeyOf([.. input])));
        Assert.All(keys, static key => Assert.InRange(key.Length, 0, BoundedText.NameBytesMax));
    }

    /// <summary>Logs of earlier feature levels hold errors that went through a string.</summary>
    [Fact]
    public void Text_that_avoids_a_string_has_the_same_bytes()
    {
        var random = new Random(1);
        for (var i = 0; i < 300; i++)
        {
            byte[] text = [.. Encoding.UTF8.GetBytes(new string('\u20AC', random.Next(2040, 2050))), .. random.GetItems(Alphabet, 20 * i)];
            var decoded = Encoding.UTF8.GetString(text);
            using var expected = new ReplyWriter();
            using var written = new ReplyWriter();
            expected.Error($"ERR \n'{decoded}'\r");
            BoundedText.WriteError(written, "ERR \n'", text, "'\r");

            Assert.True(expected.Written.Span.SequenceEqual(written.Written.Span));
            Assert.True(BoundedText.Repair(text).SequenceEqual(Encoding.UTF8.GetBytes(decoded)));
            Assert.True($"<{decoded}>" == BoundedText.Unbounded(text, "<", ">"));
        }
    }

    [Fact]
    public void Error_that_will_be_discarded_has_its_length_but_takes_little_memory()
    {
        var text = new byte[4_000_000];
        text.AsSpan().Fill(0xFF);
        using var reply = new ReplyWriter { IsChunked = true, LengthMax = 1000 };
        var before = GC.GetAllocatedBytesForCurrentThread();
        BoundedText.WriteError(reply, "ERR ", text, "");
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, text.Length / 4);
        Assert.Equal("-ERR \r\n".Length + (3 * text.Length), reply.Length);
    }
}
