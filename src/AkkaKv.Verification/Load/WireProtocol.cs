using System.Buffers;
using AkkaKv.Resp;

namespace AkkaKv.Verification.Load;

/// <summary>The classification of a reply.</summary>
internal enum ReplyKind
{
    /// <summary>A write succeeded.</summary>
    Ok,

    /// <summary>A read found a value.</summary>
    Value,

    /// <summary>The request succeeded, and the content of the reply is not verified.</summary>
    Unverified,

    /// <summary>A read found no value.</summary>
    Nil,

    /// <summary>The request failed.</summary>
    Error,

    /// <summary>A message that completes no request, such as the reply to AUTH or a control frame.</summary>
    Intermediate,
}

/// <summary>Encodes the requests and parses the replies of one connection. Replies arrive in request order.</summary>
/// <param name="data">The keys and values.</param>
internal abstract class WireProtocol(Dataset data)
{
    protected Dataset Data { get; } = data;

    /// <summary>The maximum length of a request, in bytes.</summary>
    public abstract int RequestBytesMax { get; }

    /// <summary>Bytes to send before the first request.</summary>
    public virtual ReadOnlySpan<byte> Preface => default;

    /// <summary>Encodes a write request.</summary>
    /// <returns>Its length in bytes.</returns>
    public abstract int WritePut(Span<byte> output, int key, int version);

    /// <summary>Encodes a read request.</summary>
    /// <returns>Its length in bytes.</returns>
    public abstract int WriteGet(Span<byte> output, int key);

    /// <summary>Returns the hash slot of the key that a request names.</summary>
    public virtual int SlotOf(int key, bool isPut)
    {
        Span<byte> name = stackalloc byte[Dataset.KeyBytes];
        Dataset.WriteKey(name, key);
        return HashSlot.Of(name);
    }

    /// <summary>
    /// Parses the reply at the start of the input. While the reply is incomplete, each call receives the same bytes with more appended.
    /// </summary>
    /// <param name="input">The received bytes.</param>
    /// <param name="consumed">The length of the reply.</param>
    /// <param name="kind">The reply's classification.</param>
    /// <param name="text">The value that was read, or the error message.</param>
    public abstract OperationStatus Read(ReadOnlySpan<byte> input, out int consumed, out ReplyKind kind, out ReadOnlySpan<byte> text);

    /// <summary>Encodes a pending protocol-level message, such as an HTTP/2 window update. Called repeatedly until it returns 0.</summary>
    /// <returns>Its length in bytes.</returns>
    public virtual int WriteControlMessage(Span<byte> output) => 0;
}
