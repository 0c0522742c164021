using AkkaKv.Core.Search;

namespace AkkaKv.Core.Tests.Search;

/// <summary>A store that saves its index <c>i</c>. The test runs the steps of both threads.</summary>
internal sealed class SavingServer
{
    private readonly SavedIndexes _saved;

    public SavingServer(SearchStore store, MemoryCacheFiles? files = null, ulong build = 1, HeapTable? heap = null)
    {
        (Store, Files) = (store, files ?? new());
        _saved = new SavedIndexes(Files, build, heap ?? new(), () => Now, Lines.Add) { BytesMin = 1_000 };
    }

    public SearchStore Store { get; }

    public MemoryCacheFiles Files { get; }

    public List<string> Lines { get; } = [];

    public long Now { get; set; }

    public IndexMaintainer Indexes => Store.Log.State.Indexes;

    public LiveIndex Index => Indexes.Catalog.Find("i"u8)!.Index;

    public bool Step(long usableDiskBytes = long.MaxValue) => _saved.Step(Store.Log.State, usableDiskBytes);

    /// <summary>Runs a step after any pause has ended, and returns true if it began a file.</summary>
    public bool Saves()
    {
        var before = Files.Saves;
        Now += 10 * SavedIndexes.RetryMilliseconds;
        Step();
        return Files.Saves > before;
    }

    public SavingServer Restarted(ulong build = 1) => new(new SearchStore(Store.Log.Copy()), Files, build);

    /// <summary>Offers the file, and lets the replica answer.</summary>
    public void Offer()
    {
        Indexes.Step(mayBuild: false);
        Step();
        Indexes.Step(mayBuild: false);
    }

    /// <summary>Returns true if the build then starts from the file.</summary>
    public bool Load()
    {
        Offer();
        Step();
        Indexes.Step(mayBuild: false);
        return Index.Building?.Loaded is not null;
    }

    /// <summary>Completes the index, and compares all its entries and counts with those of one that is built from the keys.</summary>
    public void AssertEqualsBuilt()
    {
        var built = new SavingServer(new SearchStore(Store.Log.Copy()));
        Store.Settle();
        built.Store.Settle();
        Assert.Equal(EntriesOf(built.Index.Content), EntriesOf(Index.Published!.Parts!.Content));
        Assert.Equal(built.Index.Usage, Index.Usage);
        Assert.Equal(built.Indexes.MemoryBytes, Indexes.MemoryBytes);
    }

    /// <summary>Lists the contents with keys in place of ids.</summary>
    private static List<string> EntriesOf(IndexContent content)
    {
        var keys = new Dictionary<long, string>();
        for (var one = content.Documents.First; one.IsFound; one.MoveNext())
            keys[DocumentId.In(one.Key)] = Hex(new DocumentRecord(one.Value).Key);
        List<string> entries =
            [$"{content.TermCount} {content.PostingCount} {content.DocumentBytes}", string.Join(' ', content.WordCounts)];
        for (var tree = IndexTree.Documents; (int)tree < content.TreeCount; tree++)
        {
            for (var one = content[tree].First; one.IsFound; one.MoveNext())
            {
                if (tree is IndexTree.Failures or IndexTree.FieldExpiries or IndexTree.Stems)
                {
                    entries.Add($"{tree} {Hex(one.Key)} {Hex(one.Value)}");
                    continue;
                }

                var start = $"{tree} {Hex(one.Key[..^DocumentId.Bytes])}";
                if (!content.HasPostings(tree))
                {
                    entries.Add($"{start} {keys[DocumentId.In(one.Key)]} {Hex(one.Value)}");
                    continue;
                }

                foreach (var (id, frequency) in PostingLists.PostingsAt(one)) entries.Add($"{start} {keys[id]} {frequency}");
                if (PostingLists.IsLast(one)) entries.Add($"{start} {PostingLists.CountAt(one)}");
            }
        }

        entries.Sort(StringComparer.Ordinal);
        return entries;

        static string Hex(ReadOnlySpan<byte> bytes) => Convert.ToHexString(bytes);
    }
}
