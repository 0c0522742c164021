using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Probabilistic.Sketches;

/// <summary>Base class of the TDIGEST commands.</summary>
internal abstract class TDigestOperation(int code, string line, string summary, CommandFlags flags, KeySpec? keys = null)
    : SparseOperation(code, TDigestType.Group, line, summary, flags, keys)
{
    protected const string NoSuchKey = "ERR T-Digest: key does not exist";
    protected const string WrongKeyword = "ERR T-Digest: wrong keyword";
    protected const string Overflow = "ERR T-Digest: overflow detected";

    protected override string? MissingError => NoSuchKey;

    /// <summary>Copies a t-digest into memory. Returns null if the command is over its budget.</summary>
    /// <param name="added">The centroids that the command holds beside those of the value.</param>
    protected static TDigest? Load(SparseDraft draft, SparseValue value, long added = 0)
    {
        var count = TDigestHeader.Of(value).Count;
        var isAffordable = draft.Charge(SparseDraft.LookupWork + (count * TDigest.CentroidWork));
        return isAffordable && draft.Hold((count + added) * TDigest.LoadedCentroidBytes) ? TDigest.Load(value) : null;
    }

    /// <summary>Returns the distribution of the command's key; null if it has no observations, or the command is over its budget.</summary>
    protected static Distribution? DistributionOf(SparseDraft draft) =>
        Load(draft, draft.Stored) is { Header.Weight: > 0 } digest ? new Distribution(digest) : null;

    /// <summary>Writes a double. An empty t-digest has no estimates, and its replies are NaN.</summary>
    protected static void WriteEstimate(ReplyWriter reply, double? estimate)
    {
        if (estimate is { } number) reply.Double(number);
        else reply.Double("nan"u8);
    }

    /// <summary>Charges for adding centroids in memory. A compression frees most of the buffer, so each is sorted about twice.</summary>
    protected static bool ChargeAdding(SparseDraft draft, long centroids) => draft.Charge(2 * centroids * TDigest.CentroidWork);

    /// <summary>Stores a t-digest that was changed in memory, and replies OK.</summary>
    protected static void Store(ReplyWriter reply, SparseDraft draft, TDigest digest)
    {
        if (draft.Charge(work: 0, digest.Header.Count * TDigest.CentroidMemoryBytes)) draft.Replace(digest.ToTree());
        reply.Ok();
    }

    /// <summary>Reads the argument of COMPRESSION. Returns the error, or null.</summary>
    protected static string? ReadCompression(ReadOnlySpan<byte> text, out long compression) =>
        !RespNumber.TryParse(text, out compression) ? "ERR T-Digest: error parsing compression parameter"
        : compression < 1 ? "ERR T-Digest: compression parameter needs to be a positive integer"
        : compression > TDigestHeader.CompressionMax ? "ERR T-Digest: compression parameter may be at most 100000"
        : null;
}
