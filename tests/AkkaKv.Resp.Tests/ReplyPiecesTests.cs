using System.Buffers;
using System.Runtime.InteropServices;

namespace AkkaKv.Resp.Tests;

/// <summary>A reply in pieces has the bytes that it has in one, whatever is taken back meanwhile.</summary>
public sealed class ReplyPiecesTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Pieces_together_are_the_whole(int seed)
    {
        var random = new Random(seed);
        var value = new byte[1_500_000];
        random.NextBytes(value);
        using var whole = new ReplyWriter();
        using var pieces = new ReplyWriter(16) { IsChunked = true };
        for (var round = 0; round < 5; round++)
        {
            var marks = new List<int> { 0 };
            for (var step = 0; step < 40; step++)
            {
                var length = random.Next(4) switch { 0 => random.Next(value.Length), 1 => random.Next(300_000), _ => random.Next(200) };
                var start = random.Next(value.Length - length + 1);
                switch (random.Next(5))
                {
                    case 0:
                        whole.Bulk(value.AsMemory(start, length));
                        pieces.Bulk(value.AsMemory(start, length));
                        break;
                    case 1:
                        whole.Bulk(new string('x', length));
                        pieces.Bulk(new string('x', length));
                        break;
                    case 2 when marks.Count > 1:
                        var mark = marks[random.Next(marks.Count)];
                        marks.RemoveAll(other => other > mark);
                        whole.Truncate(mark);
                        pieces.Truncate(mark);
                        break;
                    default:
                        whole.Bulk(value.AsSpan(start, length));
                        pieces.Bulk(value.AsSpan(start, length));
                        break;
                }

                marks.Add(whole.Length);
                Assert.Equal(whole.Length, pieces.Length);
            }

            Assert.True(whole.Written.Span.SequenceEqual(Joined(pieces)));
            whole.Clear();
            pieces.Clear();
            Assert.Equal(0, pieces.Length);
        }
    }

    [Fact]
    public void A_value_that_never_changes_is_not_copied()
    {
        var value = new byte[5_000_000];
        using var writer = new ReplyWriter { IsChunked = true };
        writer.Array(2);
        writer.Bulk(value.AsMemory());
        writer.Bulk(value.AsMemory());
        Assert.True(MemoryMarshal.TryGetArray(writer.From("*2\r\n$5000000\r\n".Length), out var piece));
        Assert.Same(value, piece.Array);
        Assert.Equal("*2\r\n$5000000\r\n".Length + (2 * value.Length) + "\r\n$5000000\r\n\r\n".Length, writer.Length);
    }

    private static byte[] Joined(ReplyWriter writer)
    {
        var joined = new ArrayBufferWriter<byte>();
        while (joined.WrittenCount < writer.Length)
            joined.Write(writer.From(joined.WrittenCount).Span);
        return joined.WrittenSpan.ToArray();
    }
}
