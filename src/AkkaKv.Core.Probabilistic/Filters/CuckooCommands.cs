using System.Globalization;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Probabilistic.Filters;

internal sealed class CfReserve() : SparseOperation(
    570, CuckooFilterType.Group, "CF.RESERVE key capacity [BUCKETSIZE bucketsize] [MAXITERATIONS maxiterations] [EXPANSION expansion]",
    "Creates an empty cuckoo filter.", Creates)
{
    protected override string? MissingError => null;

    protected override string? Check(RequestArguments arguments) => new CuckooOptions().ReadReserve(arguments);

    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var options = new CuckooOptions();
        options.ReadReserve(x.Arguments);
        Create(x.Reply, draft, options.CreateHeader().Encode(), FilterErrors.Exists);
    }
}

internal sealed class CfAdd() : CuckooAddOperation(
    571, "CF.ADD key item", "Adds an item to a cuckoo filter, which is created if necessary.", skipsPresent: false);

internal sealed class CfAddNx() : CuckooAddOperation(
    572, "CF.ADDNX key item", "Adds an item to a cuckoo filter, unless it seems to be present.", skipsPresent: true);

internal sealed class CfInsert() : CuckooAddOperation(
    573, "CF.INSERT key [CAPACITY capacity] [NOCREATE] ITEMS item [item ...]",
    "Adds items to a cuckoo filter, which is created with the given capacity if necessary.", skipsPresent: false);

internal sealed class CfInsertNx() : CuckooAddOperation(
    574, "CF.INSERTNX key [CAPACITY capacity] [NOCREATE] ITEMS item [item ...]",
    "Adds those items to a cuckoo filter that do not seem to be present.", skipsPresent: true);

/// <summary>Base class of the commands that add items. For an item that does not fit, ADD fails and INSERT goes on to the next.</summary>
internal abstract class CuckooAddOperation(int code, string line, string summary, bool skipsPresent)
    : SparseOperation(code, CuckooFilterType.Group, line, summary, Adds)
{
    protected sealed override string? MissingError => null;

    private bool IsInsert => Arity < 0;

    protected sealed override string? Check(RequestArguments arguments) =>
        IsInsert ? new CuckooOptions().ReadInsert(arguments, Name) : null;

    protected sealed override void Run(ref Execution x, SparseDraft draft)
    {
        var options = new CuckooOptions();
        if (IsInsert) options.ReadInsert(x.Arguments, Name);
        if (options.MustExist && !draft.Exists)
        {
            x.Reply.Error(FilterErrors.NotFound);
            return;
        }

        var (filter, hasAdded) = (new CuckooFilter(draft, draft.Exists ? null : options.CreateHeader()), false);
        if (IsInsert) x.Reply.Array(x.Count - options.FirstItem);
        for (var i = options.FirstItem; i < x.Count && !draft.IsExhausted; i++)
        {
            var result = skipsPresent && filter.Contains(x[i]) ? Insertion.Present : filter.Add(x[i]);
            hasAdded |= result == Insertion.Added;
            Write(x.Reply, result);
        }

        if (hasAdded) draft.PutHeader(filter.Header.Encode());
        else draft.DiscardWords();
    }

    private void Write(ReplyWriter reply, Insertion result)
    {
        if (result is Insertion.Added or Insertion.Present)
        {
            if (IsInsert && skipsPresent) reply.Integer(result == Insertion.Added ? 1 : 0);
            else reply.Boolean(result == Insertion.Added);
        }
        else if (IsInsert)
        {
            reply.Integer(-1);
        }
        else
        {
            reply.Error(result == Insertion.Full ? "Filter is full" : "Maximum expansions reached");
        }
    }
}

internal sealed class CfExists() : MembershipOperation(
    575, CuckooFilterType.Group, "CF.EXISTS key item", "Returns whether an item may be in a cuckoo filter.")
{
    protected override IFilter Open(SparseDraft draft) => new CuckooFilter(draft);
}

internal sealed class CfMExists() : MembershipOperation(
    576, CuckooFilterType.Group, "CF.MEXISTS key item [item ...]", "Returns for each item whether it may be in a cuckoo filter.")
{
    protected override IFilter Open(SparseDraft draft) => new CuckooFilter(draft);
}

internal sealed class CfCount() : SparseOperation(
    577, CuckooFilterType.Group, "CF.COUNT key item", "Returns an upper bound for how often an item is in a cuckoo filter.", Reads)
{
    protected override string? MissingError => null;

    protected override string? WrongTypeError => null;

    protected override void Run(ref Execution x, SparseDraft draft) => x.Reply.Integer(new CuckooFilter(draft).Count(x[2]));
}

/// <summary>Redis also compacts the filter after many deletions. That visits all of it, so here it is left to CF.COMPACT.</summary>
internal sealed class CfDel() : SparseOperation(
    578, CuckooFilterType.Group, "CF.DEL key item", "Removes one occurrence of an item from a cuckoo filter.", CommandFlags.Write)
{
    protected override string MissingError => "Not found";

    protected override string WrongTypeError => MissingError;

    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var filter = new CuckooFilter(draft);
        var isDeleted = filter.Delete(x[2]);
        if (isDeleted) draft.PutHeader(filter.Header.Encode());
        x.Reply.Boolean(isDeleted);
    }
}

internal sealed class CfCompact() : SparseOperation(
    579, CuckooFilterType.Group, "CF.COMPACT key", "Moves the items of a cuckoo filter to older sub-filters, and frees the empty ones.",
    CommandFlags.WriteOnly | CommandFlags.DenyDiskFull)
{
    protected override string MissingError => "Cuckoo filter was not found";

    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var filter = new CuckooFilter(draft);
        filter.Compact();
        draft.PutHeader(filter.Header.Encode());
        x.Reply.Ok();
    }
}

internal sealed class CfInfo() : SparseOperation(
    580, CuckooFilterType.Group, "CF.INFO key", "Returns the parameters and size of a cuckoo filter.", Reads | CommandFlags.Fast)
{
    /// <summary>What Redis adds to the size for its own structures: once, and for each sub-filter.</summary>
    private const int FixedBytes = 40, BytesPerFilter = 16;

    protected override string MissingError => FilterErrors.NotFound;

    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var header = new CuckooFilter(draft).Header;
        x.Reply.Map(8);
        WriteField(x.Reply, "Size"u8, FixedBytes + (header.Filters * BytesPerFilter) + header.Bytes);
        WriteField(x.Reply, "Number of buckets"u8, header.Buckets);
        WriteField(x.Reply, "Number of filters"u8, header.Filters);
        WriteField(x.Reply, "Number of items inserted"u8, header.Count);
        WriteField(x.Reply, "Number of items deleted"u8, header.Deletions);
        WriteField(x.Reply, "Bucket size"u8, header.BucketSize);
        WriteField(x.Reply, "Expansion rate"u8, header.Expansion);
        WriteField(x.Reply, "Max iterations"u8, header.IterationsMax);
    }
}

internal sealed class CfDebug() : SparseOperation(
    581, CuckooFilterType.Group, "CF.DEBUG key", "Describes a cuckoo filter in one line.", Reads)
{
    protected override string MissingError => FilterErrors.NotFound;

    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var header = new CuckooFilter(draft).Header;
        x.Reply.Bulk(string.Create(
            CultureInfo.InvariantCulture,
            $"bktsize:{header.BucketSize} buckets:{header.Buckets} items:{header.Count} deletes:{header.Deletions} "
            + $"filters:{header.Filters} max_iterations:{header.IterationsMax} expansion:{header.Expansion}"));
    }
}

/// <summary>As in Redis, a filter without items has no pieces, not even a header.</summary>
internal sealed class CfScanDump() : ScanDumpOperation(582, CuckooFilterType.Group, "CF.SCANDUMP")
{
    protected override string? Check(RequestArguments arguments) =>
        RespNumber.TryParse(arguments[2], out var iterator) && iterator >= 0 ? null : "Invalid position";

    protected override bool IsSkipped(IFilterHeader header) => header is CuckooHeader { Count: 0 };

    protected override void WriteEnd(ReplyWriter reply) => reply.Null();
}

internal sealed class CfLoadChunk() : LoadChunkOperation(
    583, CuckooFilterType.Group, "CF.LOADCHUNK", ("Couldn't create filter!", BadPiece, BadPiece, BadPiece))
{
    private const string BadPiece = "Couldn't load chunk!";

    protected override string? Check(RequestArguments arguments) =>
        RespNumber.TryParse(arguments[2], out var iterator) && iterator > 0 ? null : "Invalid position";
}
