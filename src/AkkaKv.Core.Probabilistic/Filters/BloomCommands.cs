using System.Globalization;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Probabilistic.Filters;

internal sealed class BfReserve() : SparseOperation(
    550, BloomFilterType.Group, "BF.RESERVE key error_rate capacity [EXPANSION expansion] [NONSCALING]", "Creates an empty Bloom filter.",
    Creates)
{
    protected override string? MissingError => null;

    protected override string? Check(RequestArguments arguments) => new BloomOptions().ReadReserve(arguments);

    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var options = new BloomOptions();
        options.ReadReserve(x.Arguments);
        if (options.CreateHeader() is { } header) Create(x.Reply, draft, header.Encode(), FilterErrors.Exists);
        else x.Reply.Error(FilterErrors.TooLarge);
    }
}

internal sealed class BfAdd() : BloomAddOperation(551, "BF.ADD key item", "Adds an item to a Bloom filter, which is created if necessary.");

internal sealed class BfMAdd() : BloomAddOperation(
    552, "BF.MADD key item [item ...]", "Adds items to a Bloom filter, which is created if necessary.");

internal sealed class BfInsert() : BloomAddOperation(
    553, "BF.INSERT key [CAPACITY capacity] [ERROR error] [EXPANSION expansion] [NOCREATE] [NONSCALING] ITEMS item [item ...]",
    "Adds items to a Bloom filter, which is created with the given options if necessary.")
{
    protected override string? Check(RequestArguments arguments) => new BloomOptions().ReadInsert(arguments);

    protected override BloomOptions OptionsOf(RequestArguments arguments)
    {
        var options = new BloomOptions();
        options.ReadInsert(arguments);
        return options;
    }
}

/// <summary>Base class of the commands that add items. As in Redis, the reply ends with an error at the first that does not fit.</summary>
internal abstract class BloomAddOperation(int code, string line, string summary)
    : SparseOperation(code, BloomFilterType.Group, line, summary, Adds)
{
    protected sealed override string? MissingError => null;

    protected virtual BloomOptions OptionsOf(RequestArguments arguments) => new();

    protected sealed override void Run(ref Execution x, SparseDraft draft)
    {
        var options = OptionsOf(x.Arguments);
        var created = draft.Exists || options.MustExist ? null : options.CreateHeader();
        if (!draft.Exists && created is null)
        {
            x.Reply.Error(options.MustExist ? FilterErrors.NotFound : FilterErrors.TooLarge);
            return;
        }

        var (filter, results) = (new BloomFilter(draft, created), new List<Insertion>());
        for (var i = options.FirstItem; i < x.Count && !draft.IsExhausted; i++)
        {
            results.Add(filter.Add(x[i]));
            if (results[^1] is Insertion.Full or Insertion.AtLimit) break;
        }

        if (results.Contains(Insertion.Added)) draft.PutHeader(filter.Header.Encode());
        if (Arity < 0) x.Reply.Array(results.Count);
        foreach (var result in results)
        {
            if (result is Insertion.Added or Insertion.Present) x.Reply.Boolean(result == Insertion.Added);
            else x.Reply.Error(result == Insertion.Full ? "ERR non scaling filter is full" : FilterErrors.TooLarge);
        }
    }
}

internal sealed class BfExists() : MembershipOperation(
    554, BloomFilterType.Group, "BF.EXISTS key item", "Returns whether an item may have been added to a Bloom filter.")
{
    protected override IFilter Open(SparseDraft draft) => new BloomFilter(draft);
}

internal sealed class BfMExists() : MembershipOperation(
    555, BloomFilterType.Group, "BF.MEXISTS key item [item ...]", "Returns for each item whether it may have been added to a Bloom filter.")
{
    protected override IFilter Open(SparseDraft draft) => new BloomFilter(draft);
}

internal sealed class BfCard() : SparseOperation(
    556, BloomFilterType.Group, "BF.CARD key", "Returns the number of items that a Bloom filter has accepted as new.",
    Reads | CommandFlags.Fast)
{
    protected override string? MissingError => null;

    protected override void Run(ref Execution x, SparseDraft draft) => x.Reply.Integer(new BloomFilter(draft).Header.Count);
}

internal sealed class BfInfo() : SparseOperation(
    557, BloomFilterType.Group, "BF.INFO key [CAPACITY|SIZE|FILTERS|ITEMS|EXPANSION]", "Returns the parameters and size of a Bloom filter.",
    Reads | CommandFlags.Fast)
{
    /// <summary>What Redis adds to the size for its own structures: once, and for each sub-filter.</summary>
    private const int FixedBytes = 32, BytesPerFilter = 64;

    private static readonly (byte[] Option, byte[] Name, Func<BloomHeader, long?> Value)[] Fields =
    [
        ([.. "CAPACITY"u8], [.. "Capacity"u8], static header => header.Capacity),
        ([.. "SIZE"u8], [.. "Size"u8], static header => FixedBytes + (header.Filters * BytesPerFilter) + header.Bytes),
        ([.. "FILTERS"u8], [.. "Number of filters"u8], static header => header.Filters),
        ([.. "ITEMS"u8], [.. "Number of items inserted"u8], static header => header.Count),
        ([.. "EXPANSION"u8], [.. "Expansion rate"u8], static header => header.IsScaling ? header.Expansion : null),
    ];

    protected override string MissingError => FilterErrors.NotFound;

    protected override string? Check(RequestArguments arguments) =>
        arguments.Count > 3 ? Errors.WrongNumberOfArguments(Name)
        : arguments.Count == 3 && FieldOf(arguments) < 0 ? "Invalid information value"
        : null;

    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var header = new BloomFilter(draft).Header;
        if (x.Count == 2)
        {
            x.Reply.Map(Fields.Length);
            for (var field = 0; field < Fields.Length; field++) Write(x.Reply, header, field, hasName: true);
            return;
        }

        foreach (var isResp3 in x.Reply.PerProtocol())
        {
            if (isResp3) x.Reply.Map(1);
            else x.Reply.Array(1);
            Write(x.Reply, header, FieldOf(x.Arguments), hasName: isResp3);
        }
    }

    private static int FieldOf(RequestArguments arguments)
    {
        var field = Fields.Length - 1;
        while (field >= 0 && !arguments.Is(2, Fields[field].Option)) field--;
        return field;
    }

    private static void Write(ReplyWriter reply, BloomHeader header, int field, bool hasName)
    {
        if (hasName) reply.SimpleString(Fields[field].Name);
        if (Fields[field].Value(header) is { } value) reply.Integer(value);
        else reply.Null();
    }
}

internal sealed class BfDebug() : SparseOperation(
    558, BloomFilterType.Group, "BF.DEBUG key", "Describes each sub-filter of a Bloom filter.", Reads)
{
    protected override string MissingError => FilterErrors.NotFound;

    protected override void Run(ref Execution x, SparseDraft draft)
    {
        var header = new BloomFilter(draft).Header;
        x.Reply.Array(1 + header.Filters);
        x.Reply.Bulk(string.Create(CultureInfo.InvariantCulture, $"size:{header.Count}"));
        foreach (var (bytes, bits, count, errorRate, _, hashes, capacity, _) in header.Layers)
        {
            x.Reply.Bulk(string.Create(
                CultureInfo.InvariantCulture,
                $"bytes:{bytes} bits:{bits} hashes:{hashes} hashwidth:64 capacity:{capacity} size:{count} ratio:{errorRate:g6}"));
        }
    }
}

internal sealed class BfScanDump() : ScanDumpOperation(559, BloomFilterType.Group, "BF.SCANDUMP")
{
    protected override string? Check(RequestArguments arguments) =>
        RespNumber.TryParse(arguments[2], out _) ? null : "Second argument must be numeric";

    protected override void WriteEnd(ReplyWriter reply) => reply.Bulk(""u8);
}

internal sealed class BfLoadChunk() : LoadChunkOperation(
    560, BloomFilterType.Group, "BF.LOADCHUNK",
    (BadData, BadData, "ERR invalid offset - no link found", "ERR invalid chunk - Too big for current filter"))
{
    private const string BadData = "ERR received bad data";

    protected override string? Check(RequestArguments arguments) =>
        RespNumber.TryParse(arguments[2], out _) ? null : "ERR Second argument must be numeric";
}
