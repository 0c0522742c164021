using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.Search.VectorSets;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests the commands of vector sets, their distances, and how they are dumped and exported.</summary>
[Trait("Speed", "Slow")]
public sealed class VectorSetTests
{
    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);
    private readonly Random _random = new(1);

    [Theory]
    [InlineData("""
        VSIM s ELE a = []
        VDIM s = -ERR key does not exist
        VADD s VALUES 3 1 2 3 a = t
        VADD s VALUES 3 1 2 3 a = f
        VADD s VALUES 3 0 0 0 z SETATTR x = t
        VEMB s a = [0.992125928401947, 2.007874011993408, 3]
        VSIM s ELE z = [a, z]
        VSIM s ELE a EPSILON 0.4 = [a]
        VSIM s ELE a EPSILON 0.5 = [a, z]
        VSIM s ELE none = -ERR element not found in set
        VSIM s VALUES 2 1 1 = -ERR Vector dimension mismatch - got 2 but set has 3
        VSIM s ELE a COUNT = -ERR syntax error in VSIM command
        VSIM s ELE a EF 1000001 = -ERR invalid EF
        VADD s VALUES 3 1 2 3 b BIN = -ERR asked quantization mismatch with existing vector set
        VADD s VALUES 3 1 2 3 b M 5 = -ERR asked M value mismatch with existing vector set
        VADD s REDUCE 2 VALUES 3 1 2 3 b = -ERR cannot add projection to existing set without projection
        VADD s VALUES 3 3 2 1 z = f
        VGETATTR s z = "x"
        VLINKS s a = [[z]]
        VRANGE s (a [z = [z]
        VRANGE s [z [a = []
        VRANGE s - + 1 = [a]
        VREM s a = t
        VREM s a = f
        VREM s z = t
        EXISTS s = 0
        """)]
    [InlineData("""
        VADD r REDUCE 2 VALUES 4 1 2 3 4 a NOQUANT = t
        VEMB r a = [5, -1]
        VSIM r VALUES 2 1 2 = [a]
        VSIM r VALUES 3 1 2 3 = -ERR Input dimension mismatch for projection - got 3 but projection expects 4
        VADD r VALUES 2 1 2 b NOQUANT = -ERR Vector dimension mismatch - got 2 but set has 2
        VADD b VALUES 3 1 -2 0 a BIN = t
        VEMB b a = [1, -1, -1]
        """)]
    public void Replies_are_those_of_Redis(string lines) => Transcript.Verify(_log, lines);

    [Theory]
    [InlineData("VADD s VALUES 2 1 inf a", VectorArgument.NotFinite)]
    [InlineData("VADD s VALUES 2 3e38 3e38 a", VectorArgument.NotFinite)]
    [InlineData("VADD s VALUES 9223372036854775807 1 a", VectorArgument.Invalid)]
    [InlineData("VADD s REDUCE 2 FP32 abcd a", VectorArgument.Invalid)]
    [InlineData("VADD s FP32 abcd a M 3", "ERR invalid M")]
    [InlineData("VRANGE s [ +", "ERR invalid start range format")]
    public void Invalid_arguments_are_refused(string command, string error) => Assert.Equal(error, Transcript.Validate(command));

    [Fact]
    public void Every_write_that_can_add_data_is_refused_while_memory_is_full() => Assert.IsType<VRem>(Assert.Single(
        OperationTable.All,
        static operation => operation is VectorSetOperation and not VectorSetRead && !operation.Is(CommandFlags.DenyOutOfMemory)));

    [Fact]
    public void Member_whose_decoded_length_overflows_can_be_the_query()
    {
        _log.Do("VADD", "s", "VALUES", "2", "3", "4", "a");
        _log.Do("VADD", "s", "VALUES", "2", "3.041e38", "1.523e38", "huge");
        var set = SetOf(_log);

        Assert.Equal(float.PositiveInfinity, SetFormat.NormOf(set.MemberAt(set.Find("huge"u8)).Decode()));
        Assert.Equal(_log.Do("VSIM", "s", "VALUES", "2", "2", "1"), _log.Do("VSIM", "s", "ELE", "huge"));
    }

    [Fact]
    public void Attributes_are_counted_through_every_change()
    {
        string[] commands =
        [
            "VADD s FP32 abcd a SETATTR x", "VADD s FP32 abcd b", "VSETATTR s b y", "VSETATTR s b z", "VADD s FP32 abcd a SETATTR ",
            "VREM s b",
        ];

        var counts = commands.Select(command => (_log.Do(command.Split(' ')), SetOf(_log).Header.AttributeCount).AttributeCount);

        Assert.Equal([1, 1, 2, 2, 1, 0], counts);
    }

    [Theory]
    [InlineData("NOQUANT")]
    [InlineData("Q8")]
    [InlineData("BIN")]
    public void Scan_equals_sorting_all_members_by_distance_and_name(string quantization)
    {
        Fill(members: 300, dimensions: 9, quantization);
        var set = SetOf(_log);
        var query = new SimilarityQuery(set.Elements.At(7).Value[..set.Format.VectorBytes].ToArray()) { Count = 40 };

        var found = query.Scan(set, WorkBudget.Unlimited()).Select(static match => TestLog.Text(NameTree.In(match.Key.Span)));

        var all = Enumerable.Range(0, 300).Select(i => set.Elements.At(i))
            .OrderBy(cursor => set.Format.Distance(query.Vector, cursor.Value)).Select(static cursor => TestLog.Text(NameTree.At(cursor)));
        Assert.Equal(all.Take(40), found);
    }

    [Fact]
    public void Every_kernel_equals_the_plain_sum()
    {
        foreach (var length in Enumerable.Range(0, 130).Append(SetFormat.DimensionsMax))
        {
            var (one, other) = length > 1000 ? (Filled(length, 0x80), Filled(length, 0x80)) : (Bytes(length), Bytes(length));
            int Dot(int count) => Enumerable.Range(0, count).Sum(i => (sbyte)one[i] * (sbyte)other[i]);

            Assert.Equal(Dot(length), QuantizedKernels.Dot(one, other));
            if (length < 16) continue;
            var products = QuantizedKernels.Products(Vector128.Create(one).AsSByte(), Vector128.Create(other).AsSByte());
            Assert.Equal(Dot(16), Vector128.Sum(products));
            var bits = Enumerable.Range(0, length / 8 * 8).Sum(i => int.PopCount(one[i] ^ other[i]));
            Assert.Equal(bits, QuantizedKernels.CountDifferentBits(one, other));
        }

        static byte[] Filled(int length, byte value) => [.. Enumerable.Repeat(value, length)];
    }

    /// <summary>A script may store a score, so these bits must be the same on every CPU and in every release.</summary>
    [Theory]
    [InlineData(Quantization.None, 1327475536)]
    [InlineData(Quantization.Int8, -895997160)]
    [InlineData(Quantization.Binary, 123808682)]
    internal void Distances_have_fixed_bits(Quantization quantization, int checksum)
    {
        var sum = 0;
        for (var dimensions = 1; dimensions < 200; dimensions++)
        {
            var format = new SetFormat(dimensions, quantization, SetFormat.LinksDefault, SetFormat.EfDefault);
            var (one, other) = (Vector(dimensions), Vector(dimensions));
            var distance = format.Distance(
                Member.Of(format, one, SetFormat.NormOf(one)).Vector, Member.Of(format, other, SetFormat.NormOf(other)).Vector);
            sum = unchecked((31 * sum) + BitConverter.SingleToInt32Bits(distance));
            Assert.InRange(format.Distance(Bytes(format.VectorBytes), Bytes(format.VectorBytes)), 0, 2);
        }

        Assert.Equal(checksum, sum);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(11, 6)]
    [InlineData(255, 255)]
    [InlineData(768, 100)]
    public void Projection_multiplies_by_its_rows_and_can_be_inverted(int inputs, int outputs)
    {
        var (projection, vector, row) = (new Projection(inputs, outputs, Rows: default), Vector(inputs), new float[inputs]);

        var projected = projection.Apply(vector);
        var again = projection.Apply(projection.Invert(projected));

        for (var i = 0; i < outputs; i++)
        {
            projection.CopyRow(i, MemoryMarshal.AsBytes(row.AsSpan()));
            Assert.Equal(row.Zip(vector, static (entry, component) => (double)entry * component).Sum(), projected[i], 1e-5);
            Assert.Equal(projected[i], again[i], 1e-4);
        }
    }

    [Theory]
    [InlineData("NOQUANT", 1e-5)]
    [InlineData("Q8", 0.01)]
    [InlineData("BIN", 0)]
    public void Export_keeps_vectors_and_a_dump_keeps_every_bit(string quantization, double tolerance)
    {
        Fill(members: 50, dimensions: 40, quantization, "REDUCE", "23");
        var (set, exported, restored) = (SetOf(_log), SetOf(Exported(_log)), SetOf(Restored(_log.Do("DUMP", "s")[1..^1])));

        Assert.Equal((set.Format, 40, 50L), (exported.Format, exported.Header.InputDimensions, exported.Header.AttributeCount));
        for (var i = 0; i < 50; i++)
        {
            Assert.Equal(set.Elements.At(i).Value, restored.Elements.At(i).Value);
            var pairs = set.MemberAt(set.Elements.At(i)).Decode().Zip(exported.MemberAt(exported.Elements.At(i)).Decode());
            Assert.All(pairs, pair => Assert.Equal(pair.First, pair.Second, tolerance));
        }
    }

    [Fact]
    public void Matrix_that_is_not_standard_is_kept()
    {
        _log.Do("VADD", "s", "REDUCE", "1", "VALUES", "4", "1", "0", "0", "0", "a", "NOQUANT");
        var dump = _log.Do("DUMP", "s")[1..^1].Replace(Blob([0.5f, 0.5f, 0.5f, 0.5f]), Blob([1, 2, 3, 4]), StringComparison.Ordinal);

        var copy = Exported(Restored(dump).Copy());

        Assert.Equal("t", copy.Do("VADD", "s", "REDUCE", "1", "VALUES", "4", "1", "1", "0", "1", "b", "NOQUANT"));
        Assert.Equal("[7]", copy.Do("VEMB", "s", "b"));
    }

    /// <summary>Redis refuses a graph with a link that has no reverse, and cannot find a member that no link leads to.</summary>
    [Fact]
    public void Dumped_graph_is_connected_and_its_links_are_mutual()
    {
        Fill(members: 200, dimensions: 8, "Q8");
        var (graph, reached) = (new DumpedGraph(SetOf(_log)), new List<int> { 0 });

        for (var i = 0; i < reached.Count; i++)
        {
            var (node, links) = (reached[i], graph.LinksOf(reached[i]).ToArray());
            Assert.Equal(links.Distinct().Where(link => link != node && graph.LinksOf(link).Contains(node)), links);
            reached.AddRange(links.Except(reached).ToList());
        }

        Assert.Equal(200, reached.Count);
    }

    [Fact]
    public void Damaged_dump_is_refused_or_gives_a_usable_set()
    {
        Fill(members: 2, dimensions: 3, "Q8", "REDUCE", "2");
        var (dump, type) = (TestLog.Bytes(_log.Do("DUMP", "s")[1..^1]), new VectorSetType());
        var refused = 0;
        for (var i = 0; i < 1500; i++)
        {
            var damaged = dump.ToArray();
            damaged[_random.Next(10, dump.Length - 10)] = (byte)_random.Next(i % 2 == 0 ? 8 : 256);
            if (type.Check(DumpType.Module, DumpFormat.ContentOf(damaged), DumpLimits.Import) is not null) refused++;
            else Assert.Matches("^\\[.+", Restored(TestLog.Text(damaged)).Do("VSIM", "s", "VALUES", "2", "1", "1"));
        }

        Assert.InRange(refused, 100, 1400);
    }

    [Fact]
    public void Member_that_is_too_short_has_zeroes() =>
        Assert.Equal([0, 0, 0], new Member(new SetFormat(3, Quantization.Int8, 4, 1), [127]).Decode());

    [Fact]
    public void Large_set_is_charged_for_its_graph_also_after_a_restart()
    {
        Fill(members: 1000, dimensions: 2, "Q8");
        var before = _log.State.Find("s"u8)!.MemoryBytes;

        _log.Do("VADD", "s", "VALUES", "2", "1", "1", "last");

        var after = _log.State.Find("s"u8)!.MemoryBytes;
        Assert.InRange(after - before - (1001 * ((8 * 16) + 136)), 0, 50);
        Assert.Equal(after, _log.Copy().State.Find("s"u8)!.MemoryBytes);
    }

    private static VectorSetValue SetOf(TestLog log) => ((CollectionItem)log.State.Find("s"u8)!.Pin()).ValueAt<VectorSetValue>(0);

    private static string Blob(ReadOnlySpan<float> vector) => TestLog.Text(MemoryMarshal.AsBytes(vector));

    /// <summary>Restores a payload as the key <c>s</c> of a new store, with a new checksum.</summary>
    private static TestLog Restored(string dump)
    {
        var (log, writer) = (TestLog.AtLevel(FeatureLevel.Current), new DumpWriter());
        writer.WriteBytes(TestLog.Bytes(dump[..^10]));
        Assert.Equal("OK", log.Do("RESTORE", "s", "0", TestLog.Text(writer.Complete(RdbVersion.BinaryScores))));
        return log;
    }

    private static TestLog Exported(TestLog source)
    {
        var (target, output, reader) = (TestLog.AtLevel(FeatureLevel.Current), new ArrayBufferWriter<byte>(), new ReplyReader());
        var commands = new CommandWriter(bytes => output.Write(bytes));
        new VectorSetType().Export(source.State.Find("s"u8)!, now: 0, commands);
        commands.End();
        commands.Flush();
        for (var rest = output.WrittenSpan; reader.Read(rest, out var command, out var read) == OperationStatus.Done; rest = rest[read..])
            target.Do([.. command!.Items.Select(static argument => TestLog.Text(argument.Bytes.Span))]);
        return target;
    }

    private void Fill(int members, int dimensions, string quantization, params string[] reduce)
    {
        for (var i = 0; i < members; i++)
        {
            var name = i.ToString(CultureInfo.InvariantCulture);
            Assert.Equal("t", _log.Do(["VADD", "s", .. reduce, "FP32", Blob(Vector(dimensions)), name, quantization, "SETATTR", name]));
        }
    }

    private float[] Vector(int dimensions) => [.. Enumerable.Range(0, dimensions).Select(_ => _random.NextSingle() - 0.5f)];

    private byte[] Bytes(int length) => [.. Enumerable.Range(0, length).Select(_ => (byte)_random.Next(256))];
}
