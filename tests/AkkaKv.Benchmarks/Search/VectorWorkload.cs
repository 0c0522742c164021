using System.Runtime.InteropServices;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Benchmarks.Search;

/// <summary>The commands that store vectors and find the nearest ten: those of a vector set, or those of an index.</summary>
/// <param name="Quantization">The option of VADD; null for an HNSW field of hashes.</param>
internal sealed record VectorWorkload(string Name, string? Quantization)
{
    public const int Dimensions = 384;
    public const int Neighbours = 10;

    private const int Clusters = 100;

    /// <summary>Embeddings vary in far fewer directions than they have dimensions.</summary>
    private const int DirectionsPerCluster = 32;

    private static readonly float[][] Directions =
        [.. Enumerable.Range(0, Clusters * (1 + DirectionsPerCluster)).Select(static seed => Normal(new Random(seed), Dimensions))];

    public string[] Create => Quantization is null
        ? $"FT.CREATE vectors SCHEMA v VECTOR HNSW 6 TYPE FLOAT32 DIM {Dimensions} DISTANCE_METRIC COSINE".Split(' ')
        : ["PING"];

    /// <summary>Returns a vector with one byte in each character. Queries have negative numbers.</summary>
    public static string VectorOf(int number)
    {
        var random = new Random(unchecked((number + 1_000_003) * 7919));
        var first = random.Next(Clusters) * (1 + DirectionsPerCluster);
        var (vector, weights) = (Normal(random, Dimensions), Normal(random, DirectionsPerCluster));
        for (var i = 0; i < Dimensions; i++) vector[i] += 5 * Directions[first][i];
        for (var direction = 0; direction < DirectionsPerCluster; direction++)
            for (var i = 0; i < Dimensions; i++) vector[i] += weights[direction] * Directions[first + 1 + direction][i];
        return Encoding.Latin1.GetString(MemoryMarshal.AsBytes(vector.AsSpan()));
    }

    public string[] Add(int number) => Quantization is null
        ? ["HSET", $"item:{number}", "v", VectorOf(number)]
        : ["VADD", "vectors", "FP32", VectorOf(number), $"item:{number}", Quantization];

    /// <param name="breadth">EF; null for the exact result.</param>
    public string[] Query(int number, int? breadth)
    {
        var vector = VectorOf(-1 - number);
        if (Quantization is not null)
            return ["VSIM", "vectors", "FP32", vector, .. breadth is null ? new[] { "TRUTH" } : ["EF", $"{breadth}"]];
        var option = breadth is null ? "HYBRID_POLICY ADHOC_BF" : $"EF_RUNTIME {breadth}";
        return ["FT.SEARCH", "vectors", $"*=>[KNN {Neighbours} @v $q {option}]", "NOCONTENT", "PARAMS", "2", "q", vector, "DIALECT", "2"];
    }

    public IEnumerable<string> NamesIn(RespValue reply) => reply.Items.Skip(Quantization is null ? 1 : 0).Select(static name => name.Text);

    private static float[] Normal(Random random, int count) =>
    [
        .. Enumerable.Range(0, count)
            .Select(_ => MathF.Sqrt(-2 * MathF.Log(1 - random.NextSingle())) * MathF.Cos(MathF.Tau * random.NextSingle())),
    ];
}
