using System.Runtime.InteropServices;
using NRedisStack.RedisStackCommands;
using NRedisStack.Search;
using NRedisStack.Search.Literals.Enums;
using StackExchange.Redis;
using Xunit.Abstractions;

namespace AkkaKv.Libraries.Tests;

/// <summary>
/// Tests NRedisStack with the kinds of query that the Redis connector of Microsoft.Extensions.VectorData sends through it.
/// </summary>
public sealed class VectorDataQueryTests(LibraryFixture fixture, ITestOutputHelper output) : LibraryTestsBase(fixture, output)
{
    private static readonly Film[] Films =
    [
        new("far", Genre: "sci-fi", Year: 2024, Plot: [3, 0]),
        new("near", Genre: "sci-fi", Year: 2019, Plot: [1, 0]),
        new("between", Genre: "film noir", Year: 2021, Plot: [2, 0]),
    ];

    [Theory]
    [InlineData(IndexDataType.HASH)]
    [InlineData(IndexDataType.JSON)]
    public Task The_nearest_records_that_pass_a_filter_are_found(IndexDataType storage) => RunScenarioAsync(() => UntilDoneAsync(async () =>
    {
        await using var redis = await ConnectAsync();
        var database = redis.GetDatabase();
        var index = NewName("films");

        Assert.False(await ExistsAsync(database, index));
        await CreateIndexAsync(database, index, storage);
        await Task.WhenAll(Films.Select(film => WriteAsync(database, $"{index}:{film.Id}", film, storage)));
        Assert.True(await ExistsAsync(database, index));

        Assert.Equal(["near 1", "between 4"], await NearestTwoAsync("*"));
        Assert.Equal(["near 1", "far 9"], await NearestTwoAsync("""@Genre:{"sci-fi"}"""));
        Assert.Equal(["between 4"], await NearestTwoAsync("""(@Year <= 2021 (-@Genre:{"sci-fi"}))"""));

        // The connector puts neither parentheses nor a space between a single comparison and the arrow.
        Assert.Equal(["between 4", "far 9"], await NearestTwoAsync("@Year > 2020"));
        Assert.Equal(["far 9"], await NearestTwoAsync("@Year == 2024"));

        Assert.True(await database.FT().DropIndexAsync(index));

        async Task<List<string>> NearestTwoAsync(string filter)
        {
            var query = new Query($"{filter}=>[KNN 2 @Plot $origin AS distance]")
                .AddParam("origin", ToBytes([0, 0]))
                .SetSortBy("distance")
                .SetWithScores()
                .Dialect(2);
            var found = await database.FT().SearchAsync(index, query);
            return [.. found.Documents.Select(static document => $"{document.Id.Split(':')[^1]} {document["distance"]}")];
        }
    }));

    /// <summary>Recognizes an absent index by the text of Redis 8's error, as the connector does.</summary>
    private static async Task<bool> ExistsAsync(IDatabase database, string index)
    {
        try
        {
            return (await database.FT().InfoAsync(index)).IndexName == index;
        }
        catch (RedisServerException e) when (e.Message.Contains("no such index", StringComparison.Ordinal))
        {
            return false;
        }
    }

    private static Task<bool> CreateIndexAsync(IDatabase database, string index, IndexDataType storage)
    {
        var vector = new Dictionary<string, object> { ["TYPE"] = "FLOAT32", ["DIM"] = 2, ["DISTANCE_METRIC"] = "L2" };
        var schema = new Schema()
            .AddTagField(Field("Genre"))
            .AddNumericField(Field("Year"))
            .AddVectorField(Field("Plot"), Schema.VectorField.VectorAlgo.HNSW, vector);
        return database.FT().CreateAsync(index, new FTCreateParams().On(storage).Prefix($"{index}:"), schema);

        FieldName Field(string name) => new(storage == IndexDataType.JSON ? $"$.{name}" : name, name);
    }

    private static Task WriteAsync(IDatabase database, string key, Film film, IndexDataType storage) => storage == IndexDataType.JSON
        ? database.JSON().SetAsync(key, "$", film)
        : database.HashSetAsync(key, [new("Genre", film.Genre), new("Year", film.Year), new("Plot", ToBytes(film.Plot))]);

    private static byte[] ToBytes(ReadOnlySpan<float> vector) => MemoryMarshal.AsBytes(vector).ToArray();

    private sealed record Film(string Id, string Genre, int Year, float[] Plot);
}
