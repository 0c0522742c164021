using AkkaKv.Resp;

namespace AkkaKv.Gateway.Replies;

/// <summary>Replies that are known without submitting the command, in the encoding that <see cref="ReplyTranscoder"/> reads.</summary>
internal static class ImmediateReply
{
    public static readonly byte[] Ok = "+OK\r\n"u8.ToArray();
    public static readonly byte[] Queued = "+QUEUED\r\n"u8.ToArray();
    public static readonly byte[] NullArray = "*-1\r\n"u8.ToArray();

    public static byte[] Error(string text)
    {
        using var writer = new ReplyWriter(256);
        writer.Error(text);
        return writer.Written.ToArray();
    }

    public static void Write(ReadOnlySpan<byte> reply, ReplyWriter writer) => ReplyTranscoder.Copy(ref reply, writer);
}
