using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Probabilistic.Filters;

/// <summary>Base class of BF.SCANDUMP and CF.SCANDUMP, see <see cref="FilterType"/>.</summary>
internal abstract class ScanDumpOperation(int code, string group, string name) : SparseOperation(
    code, group, $"{name} key iterator", "Returns the next piece of a filter, and its iterator for LOADCHUNK.", CommandFlags.ReadOnly)
{
    private const int PieceBytesMax = 1024 * 1024;

    protected sealed override string MissingError => FilterErrors.NotFound;

    /// <summary>Writes the data of the reply that ends an iteration.</summary>
    protected abstract void WriteEnd(ReplyWriter reply);

    /// <summary>Returns true if an iteration over the filter ends at once.</summary>
    protected virtual bool IsSkipped(IFilterHeader header) => false;

    protected sealed override void Run(ref Execution x, SparseDraft draft)
    {
        var (header, iterator) = (((FilterType)Type).HeaderOf(draft.Stored), x.Integer(2));
        x.Reply.Array(2);
        if (IsSkipped(header) || iterator < 0 || iterator > header.Bytes)
        {
            x.Reply.Integer(0);
            WriteEnd(x.Reply);
            return;
        }

        var piece = iterator == 0 ? header.Encode() : ReadPiece(draft, header, iterator - FilterType.HeaderIterator);
        x.Reply.Integer(iterator == 0 ? FilterType.HeaderIterator : iterator + piece.Length);
        x.Reply.Bulk(piece.AsSpan());
    }

    private static byte[] ReadPiece(SparseDraft draft, IFilterHeader header, long offset)
    {
        var region = header.Locate(ref offset);
        var length = Math.Min(PieceBytesMax, region.Length - offset);
        if (!draft.Charge(header.Filters + (length / Limits.ElementBytes), length)) return [];
        var piece = new byte[length];
        draft.Stored.CopyTo(region, offset, piece);
        return piece;
    }
}

/// <summary>Base class of BF.LOADCHUNK and CF.LOADCHUNK, see <see cref="FilterType"/>.</summary>
/// <param name="errors">The errors for a header, and for a piece that begins before the filter, after it, or crosses a sub-filter.</param>
internal abstract class LoadChunkOperation(
    int code, string group, string name, (string Header, string Before, string After, string Across) errors) : SparseOperation(
    code, group, $"{name} key iterator data", "Loads a piece of a filter that SCANDUMP has returned.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory)
{
    protected sealed override string? MissingError => null;

    protected sealed override void Run(ref Execution x, SparseDraft draft)
    {
        var error = x.Integer(2) == FilterType.HeaderIterator ? LoadHeader(draft, x[3]) : LoadPiece(draft, x.Integer(2), x[3]);
        if (error is null) x.Reply.Ok();
        else x.Reply.Error(error);
    }

    private string? LoadHeader(SparseDraft draft, ReadOnlySpan<byte> data)
    {
        if (draft.Exists) return FilterErrors.Exists;
        if (((FilterType)Type).Parse(data) is not { } header) return errors.Header;
        draft.PutHeader(header.Encode());
        return null;
    }

    private string? LoadPiece(SparseDraft draft, long iterator, ReadOnlySpan<byte> data)
    {
        if (!draft.Exists) return FilterErrors.NotFound;
        if (iterator <= data.Length) return errors.Before;
        var (header, offset) = (((FilterType)Type).HeaderOf(draft.Stored), iterator - data.Length - FilterType.HeaderIterator);
        if (offset >= header.Bytes) return errors.After;
        var region = header.Locate(ref offset);
        if (data.Length > region.Length - offset) return errors.Across;

        draft.Charge(header.Filters);
        var (index, start) = (offset / SparseValue.ChunkBytes, (int)(offset % SparseValue.ChunkBytes));
        for (; !data.IsEmpty && draft.Charge(SparseDraft.LookupWork); index++, start = 0)
        {
            var chunk = new byte[region.LengthOf(index)];
            var part = data[..Math.Min(data.Length, chunk.Length - start)];
            if (part.Length < chunk.Length) draft.Stored.CopyTo(region, index * SparseValue.ChunkBytes, chunk);
            part.CopyTo(chunk.AsSpan(start));
            draft.Put(region.KeyOf(index), chunk.AsSpan().ContainsAnyExcept((byte)0) ? chunk : null);
            data = data[part.Length..];
        }

        return null;
    }
}

/// <summary>Base class of the EXISTS and MEXISTS commands. As in Redis, a key of another type contains no item.</summary>
internal abstract class MembershipOperation(int code, string group, string line, string summary)
    : SparseOperation(code, group, line, summary, Reads)
{
    protected sealed override string? MissingError => null;

    protected sealed override string? WrongTypeError => null;

    protected abstract IFilter Open(SparseDraft draft);

    protected sealed override void Run(ref Execution x, SparseDraft draft)
    {
        var filter = draft.Exists ? Open(draft) : null;
        if (Arity < 0) x.Reply.Array(x.Count - 2);
        for (var i = 2; i < x.Count && !draft.IsExhausted; i++) x.Reply.Boolean(filter?.Contains(x[i]) == true);
    }
}
