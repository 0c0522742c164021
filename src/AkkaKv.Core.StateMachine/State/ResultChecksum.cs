using System.IO.Hashing;

namespace AkkaKv.Core.State;

internal static class ResultChecksum
{
    /// <summary>Adds the result of one request. The calculation is part of the replicated state machine.</summary>
    public static StateChecksum WithResult(this StateChecksum checksum, RequestOutcome outcome, ReadOnlySpan<byte> replies, long work) =>
        checksum.With((ulong)outcome).With(XxHash3.HashToUInt64(replies)).With((ulong)work);
}
