using System.Buffers;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// Turns the replies of a request into immutable memory. A run of OK replies allocates nothing: it is a slice of a shared array.
/// </summary>
internal static class RecordedReplies
{
    private const int SharedMax = 1024;

    private static readonly byte[] Oks = Repeat("+OK\r\n"u8, SharedMax);

    /// <summary>Creates a reusable writer for the replies of requests in the log.</summary>
    public static ReplyWriter NewWriter() => new() { IsResp3 = true, IsTranscoded = true, IsChunked = true };

    /// <summary>Creates a reusable writer for single replies that are consumed immediately.</summary>
    public static ReplyWriter NewSingleReplyWriter() => new();

    /// <summary>Creates a reusable writer for the replies to a script's calls, which <see cref="Take"/> joins if they are long.</summary>
    public static ReplyWriter NewCallWriter() => new() { IsChunked = true };

    /// <summary>Returns what was written, and clears the writer.</summary>
    public static ReadOnlyMemory<byte> Take(ReplyWriter writer)
    {
        var written = writer.Written.Span;
        ReadOnlyMemory<byte> replies = written.Length < writer.Length ? new LongReplies(writer.DetachChunks(), writer.Length).Memory
            : Oks.AsSpan().StartsWith(written) ? Oks.AsMemory(0, written.Length)
            : written.ToArray();
        writer.Clear();
        return replies;
    }

    private static byte[] Repeat(ReadOnlySpan<byte> reply, int times)
    {
        var replies = new byte[reply.Length * times];
        for (var i = 0; i < replies.Length; i += reply.Length) reply.CopyTo(replies.AsSpan(i));
        return replies;
    }

    /// <summary>
    /// Replies that are joined only when their bytes are first read, so that a long value is not copied while the request is recorded (rule
    /// R9).
    /// </summary>
    private sealed class LongReplies : MemoryManager<byte>
    {
        private readonly Lazy<byte[]> _joined;
        private readonly int _length;

        public LongReplies(ReadOnlyMemory<byte>[] chunks, int length) => (_joined, _length) = (new(() => Join(chunks, length)), length);

        public override Memory<byte> Memory => CreateMemory(_length);

        public override Span<byte> GetSpan() => _joined.Value;

        public override MemoryHandle Pin(int elementIndex = 0) => _joined.Value.AsMemory(elementIndex).Pin();

        public override void Unpin()
        {
        }

        protected override void Dispose(bool disposing)
        {
        }

        private static byte[] Join(ReadOnlyMemory<byte>[] chunks, int length)
        {
            var joined = GC.AllocateUninitializedArray<byte>(length);
            var offset = 0;
            foreach (var chunk in chunks)
            {
                chunk.Span.CopyTo(joined.AsSpan(offset));
                offset += chunk.Length;
            }

            return joined;
        }
    }
}
