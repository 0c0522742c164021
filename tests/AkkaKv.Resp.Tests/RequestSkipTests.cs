using System.Text;

namespace AkkaKv.Resp.Tests;

/// <summary>Tests skipping a request that is not buffered.</summary>
public sealed class RequestSkipTests
{
    private const string Request = "*4\r\n$3\r\nSET\r\n$0\r\n\r\n$12\r\nab\r\n$1\r\ncdef\r\n$2\r\nNX\r\n";

    [Fact]
    public void Skipping_ends_at_the_next_request_wherever_it_begins_and_however_the_input_is_cut()
    {
        var input = Encoding.ASCII.GetBytes(Request + "PING\r\n");
        for (var begin = 4; begin < Request.Length; begin++)
        {
            for (var step = 1; step < Request.Length; step++)
            {
                var parser = new RequestParser(new RespLimits());
                var (status, start) = (parser.Read(input.AsSpan(0, begin), out _), 0);
                for (var end = begin; status == RequestStatus.NeedMoreData; end = Math.Min(end + step, input.Length))
                {
                    status = parser.Skip(input.AsSpan(start..end), out var consumed);
                    start += consumed;
                }

                Assert.Equal((RequestStatus.Complete, Request.Length), (status, start));
                Assert.Equal(RequestStatus.Complete, parser.Read(input.AsSpan(start), out _));
                Assert.Equal("PING"u8, parser.Arguments(input.AsSpan(start))[0]);
            }
        }
    }

    [Theory]
    [InlineData("*2\r\n$1\r\nab\r\n")]
    [InlineData("*2\r\n$1\r\na\r\n:1\r\n")]
    public void Malformed_input_is_reported_while_skipping(string request)
    {
        var (parser, input) = (new RequestParser(new RespLimits()), Encoding.ASCII.GetBytes(request));
        parser.Read(input.AsSpan(0, 8), out _);

        Assert.Equal(RequestStatus.Malformed, parser.Skip(input, out _));
    }
}
