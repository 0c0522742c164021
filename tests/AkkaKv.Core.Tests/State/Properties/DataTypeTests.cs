using System.Buffers;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Probabilistic;
using AkkaKv.Core.Probabilistic.Sketches;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Core.Tests.Replication;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.State;

/// <summary>
/// Takes every registered data type through every way in which a value is stored or copied. The values come from the syntax lines of the
/// type's commands, after its <see cref="TypeExamples"/> if it has any. <see cref="StoredStateProperties"/> searches for odd values.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class DataTypeTests
{
    private const int Keys = 4;

    public static TheoryData<ItemType> Types => [.. DataTypeTable.All.Select(static type => type.Code)];

    public static TheoryData<ItemType> CollectionTypes => [.. DataTypeTable.All.OfType<CollectionType>().Select(static type => type.Code)];

    [Theory]
    [MemberData(nameof(Types))]
    public void Small_values_survive_every_copy(ItemType type) => AssertEveryCopyIsEqual(Filled(type));

    /// <summary>A large value spans many pages, chunks and staging records.</summary>
    [HeavyTheory]
    [MemberData(nameof(Types))]
    public void Large_values_survive_every_copy(ItemType type)
    {
        var source = Filled(type, isLarge: true);

        Assert.Contains(
            ItemsOf(source), static item => item is CollectionItem { Elements.Count: > 2_000 } or { Value.Length: > 5_000_000 });
        AssertEveryCopyIsEqual(source);
    }

    [Theory]
    [MemberData(nameof(CollectionTypes))]
    public void Collection_type_keeps_the_rules_of_its_base_class(ItemType code)
    {
        var item = (CollectionItem)ItemsOf(Filled(code))[0];
        var (type, element) = (DataTypeTable.Of(item), item.Elements.First);

        Assert.True(type.IsElement(element.Key, element.Value));
        Assert.Equal(type.IsPositional, type.IsElement([], element.Value));
        Assert.False(type.IsElement([1, 2, 3], element.Value));
        Assert.Equal(type.MayBeEmpty, type.Auxiliary?.Placeholder is not null);
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void Values_have_the_name_of_their_type_and_are_refused_by_commands_of_others(ItemType type)
    {
        var source = Filled(type);
        var item = ItemsOf(source)[0];
        var key = TestLog.Text(item.Key);

        Assert.Equal(TestLog.Text(DataTypeTable.Of(item).Name), source.Do("TYPE", key));
        Assert.Matches("^\"[a-z]+\"$", source.Do("OBJECT", "ENCODING", key));
        Assert.StartsWith("-WRONGTYPE", source.Do(type == ItemType.String ? "LLEN" : "STRLEN", key), StringComparison.Ordinal);
    }

    private static void AssertEveryCopyIsEqual(TestLog source)
    {
        AssertSnapshotLoads(source);
        StateCopies.AssertBackupRestores(source);
        StateCopies.AssertSlotsAndDefinitionsMove(source);

        var exported = Export(source);
        var elements = ItemsOf(source).ConvertAll(ElementsOf);
        AssertSameValues(elements, exported, RestoreDumps(source));
        AssertSameValues(elements, exported, Load(exported));
    }

    private static void AssertSnapshotLoads(TestLog source)
    {
        var verifier = SnapshotReader.Verifying(StateDigest.Of(source.State));
        verifier.Append(TestStorage.Encode(source.State));
        verifier.Complete();

        LongText.AssertEqual(ItemsOf(source).Select(SnapshotTests.Describe), ItemsOf(source.Copy()).Select(SnapshotTests.Describe));
    }

    private static TestLog RestoreDumps(TestLog source)
    {
        var target = TestLog.AtLevel(FeatureLevel.Current);
        foreach (var key in ItemsOf(source).Select(static item => TestLog.Text(item.Key)))
        {
            var dump = (source.Do("DUMP", key) is not TestLog.TooLarge and var reply ? reply : DumpAsLargeCommand(source, key))[1..^1];
            Assert.Null(TestCommands.Validate("RESTORE", key, "0", dump));
            Assert.Equal("OK", target.Do("RESTORE", key, "0", dump));
        }

        return target;
    }

    private static string DumpAsLargeCommand(TestLog source, string key) => source.Run(writer =>
    {
        LargeCommand.Write(writer, TestLog.LargeLimits with { WorkBytes = LargeCommandLimits.WorkBytesMax });
        writer.Add("DUMP", key);
    });

    private static TestLog Load(byte[] exported)
    {
        var (target, reader) = (TestLog.AtLevel(FeatureLevel.Current), new ReplyReader());
        for (var rest = exported.AsSpan(); reader.Read(rest, out var command, out var consumed) == OperationStatus.Done;)
        {
            Assert.DoesNotMatch("^-[A-Z]", target.Do([.. command!.Items.Select(static argument => TestLog.Text(argument.Bytes.Span))]));
            rest = rest[consumed..];
        }

        return target;
    }

    /// <summary>Returns a store whose keys all have the type. Each was written by the type's commands.</summary>
    /// <param name="isLarge">True for many commands with large numbers, and none that replaces a key by another.</param>
    private static TestLog Filled(ItemType type, bool isLarge = false)
    {
        var (log, random) = (TestLog.AtLevel(FeatureLevel.Current), new Random(1));
        var groups = DataTypeTable.Find(type, Features.Current)!.Groups.Select(static group => group.Name).ToList();
        var writes = OperationTable.All.Where(operation => groups.Contains(operation.Group) && operation.Is(CommandFlags.DenyOutOfMemory)
            && !operation.Is(CommandFlags.Internal | CommandFlags.Blocking) && (!isLarge || operation.Keys == KeySpec.One)).ToArray();

        var examples = TypeExamples.Of(type, isLarge);
        foreach (var example in examples) Assert.DoesNotMatch("^[-(]", TestCommands.Validate(example) ?? log.Do(example));

        // A string does not grow with the number of commands, but with an offset. Few commands add to a stream.
        var largeCount = type == ItemType.Stream ? 50_000 : LongRun.Count(20_000, 50_000);
        var count = isLarge && type != ItemType.String && examples.Count == 0 ? largeCount : 600;
        for (var i = 0; i < count; i++)
        {
            var command = Generate(writes[random.Next(writes.Length)], random, numberMax: isLarge ? 1_000_000 : 60);
            if (TestCommands.Validate(command) is null) log.Do(command);
        }

        if (isLarge && type == ItemType.String) log.Do("SETRANGE", "key0", "5000000", "end");
        Assert.InRange(ItemsOf(log).Count, 2, Keys);
        Assert.All(ItemsOf(log), item => Assert.Equal(type, item.Type));
        return log;
    }

    /// <summary>Fills in the required arguments of a command: keys by their names, and numbers for the rest.</summary>
    private static string[] Generate(Operation operation, Random random, int numberMax) =>
    [
        .. CommandSpec.RequiredTokensOf($"{operation.Name.ToUpperInvariant()} {operation.Syntax}")
            .Select(token => random.GetItems(token.Trim('<', '>').Split('|'), 1)[0])
            .Select(token => token.Contains("key", StringComparison.Ordinal) || token is "source" or "destination"
                ? $"key{random.Next(Keys)}"
                : token.Any(char.IsLower) ? $"{random.Next(1, numberMax)}" : token),
    ];

    private static List<Item> ItemsOf(TestLog log) =>
        [.. Enumerable.Range(0, Keys).Select(i => log.State.Find(TestLog.Bytes($"key{i}"))).OfType<Item>()];

    private static byte[] Export(TestLog log)
    {
        var output = new ArrayBufferWriter<byte>();
        var commands = new CommandWriter(bytes => output.Write(bytes));
        foreach (var item in ItemsOf(log))
        {
            DataTypeTable.Of(item).Export(item, log.Timestamp, commands);
            commands.End();
        }

        commands.Flush();
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Redis's formats do not keep all auxiliary elements, such as the numbers of a stream's consumers.</summary>
    private static void AssertSameValues(List<string> elements, byte[] exported, TestLog target)
    {
        LongText.AssertEqual(elements, ItemsOf(target).Select(ElementsOf));
        Assert.True(exported.AsSpan().SequenceEqual(Export(target)), "The copy has another export than its source.");
    }

    /// <summary>
    /// Sequence numbers are not kept either. The order that they stand for shows in the export. A t-digest is dumped after a compression.
    /// </summary>
    private static string ElementsOf(Item item)
    {
        if (item is not CollectionItem collection) return SnapshotTests.Describe(item);
        var elements = DataTypeTable.Of(collection).SequencedMax > 0 ? new NameMap(collection.Elements).ToHashed() : collection.Elements;
        if (item.Type == ItemType.TDigest)
        {
            var digest = TDigest.Load(new SparseValue(elements));
            digest.Compress();
            elements = digest.ToTree();
        }

        return SnapshotTests.Describe(new CollectionItem([], 0, item.Type, elements, null, default, Item.NoExpiry));
    }
}
