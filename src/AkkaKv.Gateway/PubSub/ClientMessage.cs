using AkkaKv.Core;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.PubSub;

/// <summary>A push message. It is encoded once, shared by all receivers, and reference-counted for memory accounting.</summary>
internal sealed class ClientMessage
{
    /// <summary>The estimated memory of a message, excluding its content.</summary>
    public const int ObjectBytes = 64;

    private readonly byte[] _bytes;
    private int _references;

    /// <summary>Copies an encoded message.</summary>
    /// <param name="written">A writer that contains exactly one RESP3 message.</param>
    public ClientMessage(ReplyWriter written) => _bytes = written.Written.ToArray();

    private ClientMessage(byte[] bytes) => _bytes = bytes;

    /// <summary>True for a message of client-side caching, which overtakes the others in a <see cref="MessageQueue"/>.</summary>
    public bool IsInvalidation { get; init; }

    /// <summary>The bytes that a client receives, which count toward client-output-buffer-limit.</summary>
    public int WireBytes => _bytes.Length;

    /// <summary>The bytes that the message counts toward the memory for clients.</summary>
    public int Bytes => _bytes.Length + ObjectBytes;

    /// <summary>The message after its first byte, which is the only one that differs between RESP2 and RESP3.</summary>
    public ReadOnlyMemory<byte> Body => _bytes.AsMemory(1);

    /// <summary>Encodes a pub/sub message. The pattern is null for a subscription by name.</summary>
    public static ClientMessage Of(string kind, byte[]? pattern, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content)
    {
        using var head = new ReplyWriter(64 + channel.Length + (pattern?.Length ?? 0)) { IsResp3 = true };
        head.Push(pattern is null ? 3 : 4);
        head.Bulk(kind);
        if (pattern is not null)
            head.Bulk(pattern);
        head.Bulk(channel);
        head.Advance(RespBytes.WriteHeader(head.Reserve(RespBytes.HeaderBytesMax), (byte)'$', content.Length));

        // The content may be long, so it is copied once, and not through a buffer that the pool would retain.
        return new ClientMessage([.. head.Written.Span, .. content, .. "\r\n"u8]);
    }

    /// <summary>Writes the first byte: a push in RESP3, an array in RESP2, or a simple string for a MONITOR line.</summary>
    public void WriteTypeByte(ReplyWriter replies) => replies.Raw(_bytes[0] == (byte)'+' ? "+"u8 : replies.IsResp3 ? ">"u8 : "*"u8);

    public void CopyTo(ReplyWriter replies)
    {
        WriteTypeByte(replies);
        replies.Raw(Body.Span);
    }

    public void AddReference() => Interlocked.Increment(ref _references);

    /// <summary>Removes a reference.</summary>
    /// <returns>True if it was the last.</returns>
    public bool Release()
    {
        var references = Interlocked.Decrement(ref _references);
        Invariant.Holds(references >= 0);
        return references == 0;
    }
}
