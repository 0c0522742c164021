using System.Buffers;
using System.Runtime.InteropServices;

namespace AkkaKv.Resp.Tests;

/// <summary>A chunked writer produces the same bytes as a contiguous one, including after truncations.</summary>
public sealed class ReplyChunksTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Chunked_output_equals_contiguous_output(int seed)
    {
        var random = new Random(seed);
        var value = new byte[1_500_000];
        random.NextBytes(value);
        using var contiguous = new ReplyWriter();
        using var chunked = new ReplyWriter(16) { IsChunked = true };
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
                        contiguous.Bulk(value.AsMemory(start, length));
                        chunked.Bulk(value.AsMemory(start, length));
                        break;
                    case 1:
                        contiguous.Bulk(new string('x', length));
                        chunked.Bulk(new string('x', length));
                        break;
                    case 2 when marks.Count > 1:
                        var mark = marks[random.Next(marks.Count)];
                        marks.RemoveAll(other => other > mark);
                        contiguous.Truncate(mark);
                        chunked.Truncate(mark);
                        break;
                    default:
                        contiguous.Bulk(value.AsSpan(start, length));
                        chunked.Bulk(value.AsSpan(start, length));
                        break;
                }

                marks.Add(contiguous.Length);
                Assert.Equal(contiguous.Length, chunked.Length);
            }

            Assert.True(contiguous.Written.Span.SequenceEqual(JoinChunks(chunked)));
            contiguous.Clear();
            chunked.Clear();
            Assert.Equal(0, chunked.Length);
        }
    }

    [Fact]
    public void Immutable_value_is_not_copied()
    {
        var value = new byte[5_000_000];
        using var writer = new ReplyWriter { IsChunked = true };
        writer.Array(2);
        writer.Bulk(value.AsMemory());
        writer.Bulk(value.AsMemory());
        Assert.True(MemoryMarshal.TryGetArray(writer.From("*2\r\n$5000000\r\n".Length), out var chunk));
        Assert.Same(value, chunk.Array);
        Assert.Equal("*2\r\n$5000000\r\n".Length + (2 * value.Length) + "\r\n$5000000\r\n\r\n".Length, writer.Length);
    }

    private static byte[] JoinChunks(ReplyWriter writer)
    {
        var joined = new ArrayBufferWriter<byte>();
        while (joined.WrittenCount < writer.Length)
            joined.Write(writer.From(joined.WrittenCount).Span);
        return joined.WrittenSpan.ToArray();
    }
}
