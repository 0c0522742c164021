using System.Buffers.Binary;
using System.Globalization;
using AkkaKv.Resp;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Tiering;

/// <summary>The keys of a run with tiering: which are busy, which are cold, and what was written and appended to them.</summary>
/// <remarks>APPEND must run before any key is overwritten, because only the first version of a value may have suffixes.</remarks>
internal sealed class TieringWorkload
{
    public const int ValueBytes = 4096;
    public const string Suffix = "++++++++++++++++";

    /// <summary>The share of writes among Zipfian requests.</summary>
    public const int PutPercent = 10;

    private const int ReadBatchLength = 64;

    private readonly int[] _appends;
    private readonly int[] _coldKeys;
    private int _coldKeysUsed;

    public TieringWorkload(TieringSetup setup)
    {
        Data = new Dataset(setup.Keys, ValueBytes);
        _appends = new int[setup.Keys];

        // The keys that are loaded last may still be in memory.
        var keys = Enumerable.Range(0, setup.Keys / 4 * 3).ToArray();
        new Random(1).Shuffle(keys);
        (BusyKeys, _coldKeys) = (keys[..setup.BusyKeys], keys[setup.BusyKeys..]);
    }

    public Dataset Data { get; }

    public int[] BusyKeys { get; }

    public static string NameOf(int key) => string.Create(CultureInfo.InvariantCulture, $"key:{key:D10}");

    /// <summary>Returns a random key that is not busy. None repeats until all have been used.</summary>
    public int NextColdKey() => _coldKeys[_coldKeysUsed++ % _coldKeys.Length];

    /// <summary>Records an APPEND of <see cref="Suffix"/>, and returns the value's new length.</summary>
    public int RecordAppend(int key) => ValueBytes + (++_appends[key] * Suffix.Length);

    /// <summary>Returns the version of a value, or null if that value was never written to the key.</summary>
    public int? VersionOf(ReadOnlySpan<byte> value, int key)
    {
        if (value.Length < ValueBytes || !Data.WasWritten(value[..ValueBytes], key))
            return null;
        var version = BinaryPrimitives.ReadInt32LittleEndian(value[(Dataset.ValueBytesMin - sizeof(int))..]);
        var suffixes = value[ValueBytes..];
        var expectedBytes = version == 1 ? _appends[key] * Suffix.Length : 0;
        return suffixes.Length == expectedBytes && !suffixes.ContainsAnyExcept((byte)Suffix[0]) ? version : null;
    }

    /// <summary>Returns the version in a reply to GET.</summary>
    /// <exception cref="InvalidOperationException">The reply is no value that was written to the key.</exception>
    public int VersionIn(RespValue reply, int key) => VersionOf(reply.Bytes.Span, key) ?? throw new InvalidOperationException(
        $"GET {NameOf(key)} returned {(reply.Kind == RespKind.BulkString ? $"a wrong value of {reply.Bytes.Length} bytes" : reply)}.");

    /// <summary>Reads keys in a pipeline, validates their values, and returns their versions.</summary>
    public int[] Read(int port, IEnumerable<int> keys)
    {
        using var client = new RawClient(port);
        return [.. keys.Chunk(ReadBatchLength).SelectMany(batch =>
            client.Pipeline([.. batch.Select(static key => new[] { "GET", NameOf(key) })]).Zip(batch, VersionIn))];
    }

    /// <summary>Writes every key once.</summary>
    public Task<LoadResult> LoadAsync(LoadOptions options) =>
        RequireAsync(LoadRun.RunAsync(options with { IsFill = true, Connections = 16, Depth = 16 }, Data, () => new RespWire(Data)));

    public Task<LoadResult> AppendAsync(LoadOptions options) => RunAsync(options with { PutPercent = 100 }, NextColdKey, appends: true);

    /// <summary>Runs the load generator. It gets a placeholder for the data, because the wire chooses keys and versions.</summary>
    public Task<LoadResult> RunAsync(LoadOptions options, Func<int> nextKey, bool appends = false) =>
        RequireAsync(LoadRun.RunAsync(options, new Dataset(1, ValueBytes), () => new TieringWire(this, nextKey, appends)));

    private static async Task<LoadResult> RequireAsync(Task<LoadResult> run)
    {
        var result = await run.ConfigureAwait(false);
        return result.Problems.Count == 0 ? result : throw new InvalidOperationException($"Requests failed: {result.ToText()}");
    }
}
