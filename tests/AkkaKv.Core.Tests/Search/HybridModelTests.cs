namespace AkkaKv.Core.Tests.Search;

/// <summary>
/// Compares random hybrid queries with a scan, in one store and in two shards. The scorer DISMAX counts how often a word occurs, so its
/// scores do not depend on the other documents of a shard. Small ranges of values make many ties.
/// </summary>
public sealed class HybridModelTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Query_equals_a_scan_in_one_store_and_in_shards(int seed)
    {
        var random = new Random(seed);
        using var store = new SearchDeployment();
        store.Define("FT.CREATE i SCHEMA t TEXT n NUMERIC v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2");
        store.Split();
        var documents = Enumerable.Range(0, 60).OrderBy(_ => random.Next())
            .Select(id => new Document($"d{id}", random.Next(4), random.Next(5), id % 7 == 0 ? null : random.Next(20))).ToList();
        documents.ForEach(document => store.Write(document.Command));

        for (var round = 0; round < LongRun.Count(100, 2000); round++)
        {
            var (query, expected) = Draw(random, documents);
            Assert.Equal((query, expected), (query, store.ReadSingle(query)));
            Assert.Equal((query, expected), (query, store.Read(query)));

            var grouped = $"{query} GROUPBY 1 @n REDUCE SUM 1 @__score AS sum REDUCE TOLIST 1 @__key SORTBY 2 @sum DESC";
            Assert.StartsWith("[total_results", store.ReadSingle(grouped), StringComparison.Ordinal);
            Assert.Equal(store.ReadSingle(grouped, isResp3: true), store.Read(grouped, isResp3: true));
        }
    }

    /// <param name="documents">In the order of their writes.</param>
    private static (string Query, string Reply) Draw(Random random, List<Document> documents)
    {
        var window = random.Next(1, 30);
        var reach = random.Next(1, 30);
        var point = random.Next(20);
        var least = random.Next(5);
        var offset = random.Next(3);
        var isRange = random.Next(2) == 0;
        var isLinear = random.Next(2) == 0;
        var query = $"FT.HYBRID i SEARCH pear SCORER DISMAX VSIM @v floats:{point} {(isRange ? "RANGE 2 RADIUS" : "KNN 2 K")} {reach} "
            + $"FILTER @n>={least} COMBINE {(isLinear ? "LINEAR 6 ALPHA 0.5 BETA 2" : "RRF 4 CONSTANT 7")} WINDOW {window} "
            + $"LOAD 3 @__key @__score @n LIMIT {offset} 25";

        var best = documents.Where(static one => one.Pears > 0).OrderByDescending(static one => one.Pears).Take(window).ToList();
        var passing = documents.Where(one => one.Place is not null && one.Number >= least).OrderBy(Distance);
        var nearest = (isRange ? passing.Where(one => Distance(one) <= reach) : passing.Take(reach)).Take(window).ToList();
        var found = documents.Intersect(best.Concat(nearest)).OrderByDescending(Score).ToList();
        var rows = found.Skip(offset).Take(25).Select(one => $"[__key, {one.Key}, __score, {Score(one):g12}, n, {one.Number}]");
        return (query, $"[total_results, {found.Count}, results, [{string.Join(", ", rows)}], warnings, [], execution_time, 0]");

        double Distance(Document one) => Math.Pow(one.Place.GetValueOrDefault() - point, 2);

        double Score(Document one) => Share(best.IndexOf(one), 0.5 * one.Pears) + Share(nearest.IndexOf(one), 2 / (1 + Distance(one)));

        double Share(int position, double weighted) => position < 0 ? 0 : isLinear ? weighted : 1.0 / (8 + position);
    }

    private sealed record Document(string Key, int Pears, int Number, int? Place)
    {
        public string Command =>
            $"HSET {Key} n {Number} t plum{string.Concat(Enumerable.Repeat(",pear", Pears))} {(Place is null ? "" : $"v floats:{Place}")}";
    }
}
