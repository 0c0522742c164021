using System.Runtime.InteropServices;
using AkkaKv.Core.Search;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

public sealed class VectorTests
{
    /// <summary>The model is scalar code, which gives the same bits on every CPU.</summary>
    [Fact]
    public void Kernels_add_in_a_fixed_order()
    {
        var random = new Random(1);
        foreach (var length in Enumerable.Range(1, 40).Append(1537))
        {
            float[] Next() => [.. Enumerable.Range(0, length).Select(_ => (random.NextSingle() - 0.5f) * random.Pick([1, 1000]))];
            var (left, right) = (Next(), Next());

            Assert.Equal(Sum([.. left.Zip(right, static (a, b) => a * b)]), VectorKernels.Dot<float>(left, right));
            Assert.Equal(Sum([.. left.Zip(right, static (a, b) => (a - b) * (a - b))]), VectorKernels.SquaredDistance<float>(left, right));
        }

        static float Sum(float[] terms)
        {
            var (lanes, whole) = (new float[16], terms.Length / 16 * 16);
            for (var i = 0; i < whole; i++) lanes[i % 16] += terms[i];
            return lanes[..8].Zip(lanes[8..], static (a, b) => a + b).Concat(terms[whole..]).Aggregate(0f, static (a, b) => a + b);
        }
    }

    [Theory]
    [InlineData("FLOAT64", "0000000000000840000000000000F0BF", "L2", "17")]
    [InlineData("FLOAT32", "00004040000080BF", "IP", "-2")]
    [InlineData("FLOAT16", "004200BC", "L2", "17")]
    [InlineData("BFLOAT16", "404080BF", "L2", "17")]
    [InlineData("INT8", "03FF", "IP", "-2")]
    [InlineData("UINT8", "03FF", "L2", "63505")]
    public void Blob_of_each_type_is_compared_with_an_array(string type, string blob, string metric, string distance)
    {
        var store = new SearchStore(
            $"FT.CREATE i ON JSON SCHEMA $ AS v VECTOR FLAT 6 TYPE {type} DIM 2 DISTANCE_METRIC {metric}", "JSON.SET k $ [2,3]");
        var request = SearchStore.Split("FT.SEARCH i `*=>[KNN 1 @v $v AS d]` RETURN 1 d DIALECT 2 PARAMS 2 v");

        Assert.Equal($"[1, k, [d, {distance}]]", store.Begin([.. request, TestLog.Text(Convert.FromHexString(blob))])());
    }

    [Theory]
    [InlineData(3e38f, 0)]
    [InlineData(1e-44f, 0)]
    [InlineData(0, 1)]
    public void Cosine_distance_does_not_depend_on_the_length(float component, double distance)
    {
        var format = new VectorFormat(VectorAlgorithm.Flat, ComponentType.Float32, 2, DistanceMetric.Cosine);
        byte[] Stored(float value)
        {
            var stored = new byte[format.StoredBytes];
            Assert.True(format.TryConvert(MemoryMarshal.AsBytes([value, value]), stored));
            return stored;
        }

        Assert.Equal(distance, format.Distance(Stored(component), Stored(1)), tolerance: 1e-6);
    }
}
