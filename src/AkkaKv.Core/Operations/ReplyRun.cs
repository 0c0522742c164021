using System.Buffers;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>Replies of a request in memory that nobody writes to again. A run of OK costs nothing: a slice of a shared array.</summary>
internal static class ReplyRun
{
    private const int SharedMax = 1024;

    private static readonly byte[] Oks = Repeat("+OK\r\n"u8, SharedMax);

    /// <summary>A writer for one request after another.</summary>
    public static ReplyWriter NewWriter() => new() { IsResp3 = true, IsTranscoded = true, IsChunked = true };

    /// <summary>A writer for one reply after another, of commands whose replies are read at once.</summary>
    public static ReplyWriter NewWriterOfOne() => new();

    /// <summary>Takes what was written; the writer starts anew.</summary>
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
    /// Replies that are put together when somebody first looks at their bytes, on his thread. Every replica has to remember them (rule R9),
    /// but only the client's server reads them, and not on the replica's thread: so GETEX of 8 MiB costs no replica a copy.
    /// </summary>
    private sealed class LongReplies : MemoryManager<byte>
    {
        private readonly Lazy<byte[]> _whole;
        private readonly int _length;

        public LongReplies(ReadOnlyMemory<byte>[] pieces, int length) => (_whole, _length) = (new(() => Join(pieces, length)), length);

        public override Memory<byte> Memory => CreateMemory(_length);

        public override Span<byte> GetSpan() => _whole.Value;

        public override MemoryHandle Pin(int elementIndex = 0) => _whole.Value.AsMemory(elementIndex).Pin();

        public override void Unpin()
        {
        }

        protected override void Dispose(bool disposing)
        {
        }

        private static byte[] Join(ReadOnlyMemory<byte>[] pieces, int length)
        {
            var whole = GC.AllocateUninitializedArray<byte>(length);
            var at = 0;
            foreach (var piece in pieces)
            {
                piece.Span.CopyTo(whole.AsSpan(at));
                at += piece.Length;
            }

            return whole;
        }
    }
}
