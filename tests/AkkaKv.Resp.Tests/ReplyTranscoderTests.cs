using System.Text;

namespace AkkaKv.Resp.Tests;

public sealed class ReplyTranscoderTests
{
    [Theory]
    [InlineData("+OK|", "+OK|")]
    [InlineData("-ERR no|", "-ERR no|")]
    [InlineData(":-12|", ":-12|")]
    [InlineData("$0||", "$0||")]
    [InlineData("$5|a|bc|", "$5|a|bc|")]
    [InlineData("_|", "$-1|")]
    [InlineData("#t|", ":1|")]
    [InlineData("#f|", ":0|")]
    [InlineData(",1.5|", "$3|1.5|")]
    [InlineData(",inf|", "$3|inf|")]
    [InlineData("(123456789012345678901|", "$21|123456789012345678901|")]
    [InlineData("=7|txt:abc|", "$3|abc|")]
    [InlineData("!8|ERR a|b|", "-ERR a  b|")]
    [InlineData("*0|", "*0|")]
    [InlineData("%1|+a|:1|", "*2|+a|:1|")]
    [InlineData("~2|+a|_|", "*2|+a|$-1|")]
    [InlineData(">2|+a|#t|", "*2|+a|:1|")]
    [InlineData("|1|+ttl|*1|:3|$1|v|", "$1|v|")]
    [InlineData("*2|%1|$1|k|~1|,2|*1|_|", "*2|*2|$1|k|*1|$1|2|*1|$-1|")]
    public void Reply_is_converted_to_the_protocol_version_of_the_client(string resp3, string resp2)
    {
        // A second reply that follows must not be consumed.
        Assert.Equal((resp2, ":7|"), Copy(resp3 + ":7|", isResp3: false));
        Assert.Equal((resp3, ":7|"), Copy(resp3 + ":7|", isResp3: true));
    }

    [Fact]
    public void Null_array_differs_from_null_value_only_in_RESP2()
    {
        Assert.Equal(("*2|*-1|$-1|", ""), Copy("*2|*-1|_|", isResp3: false));
        Assert.Equal(("*2|_|_|", ""), Copy("*2|*-1|_|", isResp3: true));
    }

    [Fact]
    public void Table_is_a_map_in_RESP3_and_an_array_of_pairs_in_RESP2()
    {
        Assert.Equal(("*2|*2|$1|a|:1|*2|$1|b|:2|", ""), Copy("@2|$1|a|:1|$1|b|:2|", isResp3: false));
        Assert.Equal(("%2|$1|a|:1|$1|b|:2|", ""), Copy("@2|$1|a|:1|$1|b|:2|", isResp3: true));
    }

    [Theory]
    [InlineData("")]
    [InlineData("+OK")]
    [InlineData("$x|")]
    [InlineData("?1|")]
    [InlineData("*2|:1|")]
    public void Malformed_input_throws(string bytes) =>
        Assert.Throws<FormatException>(() => Copy(bytes, isResp3: false));

    /// <summary>
    /// Transcodes one reply. In <paramref name="text"/>, <c>|</c> stands for CRLF, except at the start, where it is the attribute type.
    /// </summary>
    private static (string Written, string Remaining) Copy(string text, bool isResp3)
    {
        ReadOnlySpan<byte> replies = Encoding.ASCII.GetBytes(BarsToCrlf(text));
        using var writer = new ReplyWriter { IsResp3 = isResp3 };
        ReplyTranscoder.Copy(ref replies, writer);
        return (CrlfToBars(writer.Written.Span), CrlfToBars(replies));
    }

    private static string BarsToCrlf(string text) =>
        text.StartsWith('|') ? "|" + BarsToCrlf(text[1..]) : text.Replace("|", "\r\n", StringComparison.Ordinal);

    private static string CrlfToBars(ReadOnlySpan<byte> bytes) =>
        Encoding.ASCII.GetString(bytes).Replace("\r\n", "|", StringComparison.Ordinal);
}
