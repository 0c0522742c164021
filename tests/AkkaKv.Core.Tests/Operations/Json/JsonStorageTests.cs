using System.Buffers;
using System.Formats.Cbor;
using System.Text;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Json;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations.Json;

/// <summary>The cost of large documents, and documents from outside: dumps and staged elements.</summary>
[Trait("Speed", "Slow")]
public sealed class JsonStorageTests
{
    private static readonly Lazy<TestLog> TenMegabytes = new(static () =>
    {
        var items = Enumerable.Range(0, 25_000).Select(static i => $$"""{"n":{{i}},"text":"{{new string('x', 190)}}"}""").ToList();
        var members = items.Select(static (item, i) => $"\"m{i}\":{item}");
        var text = $$"""{"list":[{{string.Join(',', items)}}],"map":{{{string.Join(',', members)}}},"n":0}""";
        var log = TestLog.AtLevel(FeatureLevel.Current);
        Assert.Equal("OK", log.Run(writer =>
        {
            LargeCommand.Write(writer, new(100L * Limits.TransactionWorkBytesMax, Limits.CommandMemoryBytesMax));
            writer.Add("JSON.SET", "k", "$", text);
        }));
        Assert.InRange(log.State.Find("k"u8)!.MemoryBytes, 10_000_000, 1.3 * text.Length);
        return log;
    });

    [Theory]
    [InlineData("JSON.NUMINCRBY k $.n 1")]
    [InlineData("JSON.SET k $.map.m20000.n 1")]
    [InlineData("JSON.SET k $.map.added 1")]
    [InlineData("JSON.MERGE k $ {\"map\":{\"m7\":null,\"m8\":{\"n\":1}}}")]
    [InlineData("JSON.SET k $.list[-9000].text \"short\"")]
    [InlineData("JSON.ARRINSERT k $.list 12000 1")]
    [InlineData("JSON.DEL k $.list[9000]")]
    [InlineData("JSON.ARRTRIM k $.list 1 -1")]
    [InlineData("JSON.GET k $.map.m24999 $.list[20000]")]
    public void One_member_of_ten_megabytes_is_reached_without_a_copy_or_a_scan(string command)
    {
        var (log, words) = (TenMegabytes.Value, command.Split(' '));
        log.Do(words);
        var before = GC.GetAllocatedBytesForCurrentThread();
        var reply = log.Do(words);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
        Assert.DoesNotMatch("^[-(]", reply);

        // A scan of the 25,000 siblings in each call would exceed the budget of an ordinary script.
        Assert.Equal("nil", log.Do(["EVAL", "for i = 1, 200 do redis.call(unpack(ARGV)) end", "1", "k", .. words]));
    }

    [Fact]
    public void Element_of_a_long_array_of_numbers_is_reached_without_visiting_the_others()
    {
        var store = new JsonStore($"[{string.Join(',', Enumerable.Range(0, 10_000))}]");
        Assert.Equal(1, store.Elements.Count);

        foreach (var index in Enumerable.Range(0, 400).Append(9_999)) Assert.Equal($"{index}", store.Get($"[{index}]"));
        Assert.Equal("[9999,0]", store.Get("$[-1,10000,-10000,-10001,20000]"));

        // Visiting the elements in each call would exceed the budget of an ordinary script.
        const string Script = "for i = 1, 30 do redis.call('JSON.ARRAPPEND', 'k', '$', i) redis.call('JSON.ARRPOP', 'k', '$', -2) end";
        Assert.Equal("nil", store.Log.Do("EVAL", Script, "1", "k"));
        Assert.Equal("[9998,30]", store.Get("$[9998:]"));
    }

    [Fact]
    public void Command_that_runs_out_of_time_or_memory_at_any_point_changes_nothing()
    {
        var (commands, refused) = (CommandGroup.ReadAll().Single(static group => group.Name == "json").Commands, 0);
        for (var seed = 0; seed < LongRun.Count(6, 60); seed++)
        {
            var random = new Random(seed);
            var (limited, unlimited) = (TestLog.AtLevel(FeatureLevel.Current), TestLog.AtLevel(FeatureLevel.Current));
            for (var step = 0; step < 100; step++)
            {
                string[] command =
                    step % 10 == 0 ? ["JSON.SET", "doc1", "$", JsonSamples.Document(random)] : [.. random.Pick(commands).Generate(random)];
                if (TestCommands.Validate(command) is not null) continue;

                // The limit grows until the command fits. An earlier attempt that had an effect would change the result.
                var (isTime, reply) = (random.Next(2) == 0, "");
                for (var limit = 1L; ; limit += random.NextInt64(1, 64 + (limit / 3)), refused++)
                {
                    reply = limited.Run(writer =>
                    {
                        LargeCommand.Write(writer, isTime ? new(limit, Limits.CommandMemoryBytesMax) : new(int.MaxValue, limit));
                        writer.Add(command);
                    });
                    if (reply != "-" + (isTime ? LargeCommandBudget.TimeError : LargeCommandBudget.MemoryError)) break;
                }

                Assert.Equal((seed, step, unlimited.RunEvenIfLarge(writer => writer.Add(command))), (seed, step, reply));
                Assert.Equal(unlimited.Do("JSON.MGET", "doc1", "doc2", "$"), limited.Do("JSON.MGET", "doc1", "doc2", "$"));
            }
        }

        Assert.True(refused > 2_000, $"{refused}");
    }

    [Fact]
    public void Typical_document_takes_little_more_than_its_text()
    {
        var text = $"{{{string.Join(',', Enumerable.Range(0, 16).Select(static i => $"\"member{i}\":\"some text {i}\""))}}}";

        Assert.InRange(text.Length, 380, 420);
        Assert.InRange(new JsonStore(text).Log.State.Find("k"u8)!.MemoryBytes, text.Length, 1.2 * text.Length);
    }

    [Fact]
    public void Document_does_not_grow_past_the_value_size_limit()
    {
        var store = new JsonStore($"[\"{new string('x', 900)}\",1]");
        string Do(params string[] arguments) => store.Log.Run(writer =>
        {
            writer.Begin(TestCommands.FindFor(arguments), arguments.Length - 1, valueBytesMax: 1_000);
            foreach (var argument in arguments[1..]) writer.Add(TestLog.Bytes(argument));
        });
        var error = "-" + JsonErrors.TooLarge(1_000);

        Assert.Equal(error, Do("JSON.STRAPPEND", "k", "$[0]", $"\"{new string('x', 100)}\""));
        Assert.Equal(error, Do("JSON.SET", "k", "$", $"[{string.Join(',', Enumerable.Repeat("1e9", 200))}]"));
        Assert.Equal("[900, nil]", Do("JSON.STRLEN", "k", "$[*]"));
    }

    [Fact]
    public void Cbor_of_Redis_is_restored_and_dumped_as_text()
    {
        var store = new JsonStore();

        Assert.Equal("OK", store.Log.Do("RESTORE", "k", "0", Payload(version: 4, Cbor())));
        const string Text = """
            {"s":"é\"","all":[null,true,-5,18446744073709551615,1.5,0.1,{}],"64":[1,255],"77":[-2],
            """ + """
            "84":[0.300048828125],"85":[0.10000000149011612],"65536":[3.140625]}
            """;
        Assert.Equal(Text, store.Get());
        Assert.Equal($"\"{Payload(version: 3, Encoding.UTF8.GetBytes(Text))}\"", store.Log.Do("DUMP", "k"));
    }

    [Fact]
    public void Damaged_cbor_is_refused_or_gives_a_valid_document()
    {
        var (random, type, refused) = (new Random(1), new JsonType(), 0);
        for (var i = 0; i < 2_000; i++)
        {
            var cbor = Cbor();
            cbor[random.Next(cbor.Length)] = (byte)random.Next(256);
            var content = DumpFormat.ContentOf(TestLog.Bytes(Payload(version: 4, i % 9 == 0 ? cbor[..random.Next(cbor.Length)] : cbor)));
            var decoded = type.Decode(DumpType.Module, content, DumpLimits.Import, now: 0);
            if (decoded.Error is not null) refused++;
            else Assert.True(type.IsElement(decoded.Elements.First.Key, decoded.Elements.First.Value));
        }

        Assert.InRange(refused, 500, 1_900);
        Assert.NotNull(TestCommands.Validate("RESTORE", "k", "0", Payload(version: 4, [.. Enumerable.Repeat((byte)0x81, 100_000)])));
        Assert.NotNull(TestCommands.Validate("RESTORE", "k", "0", Payload(version: 5, "1"u8)));
    }

    /// <summary>Staging validates elements one by one, so any mixture of them can become a document.</summary>
    [Fact]
    public void Commands_accept_any_valid_elements_and_leave_valid_ones()
    {
        var commands = CommandGroup.ReadAll().Single(static group => group.Name == "json").Commands;
        for (var seed = 0; seed < LongRun.Count(60, 5_000); seed++)
        {
            var random = new Random(seed);
            var log = Stage(Mix(random));
            for (var step = 0; step < 60; step++)
            {
                string[] command = [.. random.Pick(commands).Generate(random)];
                if (TestCommands.Validate(command) is null) log.Do(command);
                if (log.State.Find("doc1"u8) is not CollectionItem item) break;
                for (var cursor = item.Elements.First; cursor.IsFound; cursor.MoveNext())
                    Assert.True(DataTypeTable.Of(item).IsElement(cursor.Key, cursor.Value), $"seed {seed}, step {step}");
            }
        }
    }

    private static TestLog Stage(Tree elements)
    {
        var (log, records) = (TestLog.AtLevel(FeatureLevel.Current), new ArrayBufferWriter<byte>());
        new RecordWriter((record, _) => records.Write(record))
            .Write(database: 0, new CollectionItem("doc1"u8.ToArray(), 0, ItemType.Json, elements, null, default, Item.NoExpiry));
        Assert.Equal("1", new TestRestore(1, ["REPLACE"], records.WrittenSpan.ToArray()).RunOn(log));
        return log;
    }

    /// <summary>Returns most elements of several documents, some with a changed key.</summary>
    private static Tree Mix(Random random)
    {
        var mixture = default(Tree);
        for (var documents = 0; documents < 2 || mixture.Count < 30; documents++)
        {
            var elements = JsonSplitter.Build(Encoding.ASCII.GetBytes(JsonSamples.Document(random)), WorkBudget.Unlimited());
            for (var cursor = elements.First; cursor.IsFound && elements.Count > 1; cursor.MoveNext())
            {
                var key = cursor.Key.ToArray();
                if (random.Next(8) == 0)
                    key = random.Next(2) == 0 ? [.. key[..4], .. Enumerable.Repeat((byte)0xFF, 8)] : [.. key, 0, 0, 0, 1];
                if (random.Next(20) > 0 && JsonElements.IsValid(key, cursor.Value)) mixture = mixture.Put(key, cursor.Value, writer: null);
            }
        }

        return mixture;
    }

    internal static string Payload(int version, ReadOnlySpan<byte> content)
    {
        var writer = new DumpWriter();
        writer.WriteType(DumpType.Module);
        writer.WriteNumber(0x45E25238DF912C00 + version);
        new ModuleWriter(writer).WriteString(content);
        new ModuleWriter(writer).End();
        return TestLog.Text(writer.Complete(RdbVersion.BinaryScores));
    }

    private static byte[] Cbor()
    {
        var cbor = new CborWriter();
        cbor.WriteStartMap(7);
        cbor.WriteTextString("s");
        cbor.WriteTextString("é\"");
        cbor.WriteTextString("all");
        cbor.WriteEncodedValue(Convert.FromHexString("87F6F5241BFFFFFFFFFFFFFFFFF93E00FB3FB999999999999AA0"));
        foreach (var (tag, numbers) in new[] { (64, "01FF"), (77, "FEFF"), (84, "CD34"), (85, "CDCCCC3D"), (65536, "4940") })
        {
            cbor.WriteTextString($"{tag}");
            cbor.WriteTag((CborTag)tag);
            cbor.WriteByteString(Convert.FromHexString(numbers));
        }

        cbor.WriteEndMap();
        return cbor.Encode();
    }
}
