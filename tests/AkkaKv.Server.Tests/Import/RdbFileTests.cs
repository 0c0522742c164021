using System.Text;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.RespClient;
using AkkaKv.Transfer;
using static AkkaKv.Server.Tests.Import.SourceData;

namespace AkkaKv.Server.Tests.Import;

public sealed class RdbFileTests
{
    private const string ModuleId = "\u0081\u00BD\u00E7\u002D\u00A2\u00BB\u001E\u00B4\0";

    /// <summary>One module field of each kind: signed, unsigned, float, double, string, and the end.</summary>
    private const string ModuleFields = "\u0001\u0005\u0002\u0002\u0003ffff\u0004dddddddd\u0005\u0002hi\0";

    [Theory]
    [InlineData("REDIS0012", $"\u00F7{ModuleId}{ModuleFields}", "module type 'vectorset' was skipped")]
    [InlineData("REDIS0014", $"\u00F3\u0001meta{ModuleFields}", "attached to keys was skipped")]
    [InlineData("VALKEY080", "\u00F3\u0003job\u0002\u0001\u0002\u0005\u0006", "")]
    [InlineData("REDIS0012", "\u00F4\u0001\u0002\u0003", "")]
    [InlineData("REDIS0009", "\u0002\u0005empty\0", "")]
    public void Records_without_keys_are_skipped(string header, string record, string warning)
    {
        using var output = new StringWriter();

        var items = Load(Bytes(Rdb(record + RdbKey("k", "v"), header)), output);

        Assert.Equal("v", Encoding.ASCII.GetString(Assert.Single(items).Value));
        Assert.Contains(warning, output.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\0\u0001k")]
    [InlineData("\u0002\u0001k\u0001")]
    public void Compressed_string_or_element_above_64_MiB_is_decoded(string head)
    {
        const int Runs = 255_000, Length = 1 + (264 * Runs);
        var compressed = "\0a" + string.Concat(Enumerable.Repeat("\u00E0\u00FF\0", Runs));

        var item = Assert.Single(Load(Bytes(Rdb($"{head}\u00C3{RdbLength(compressed.Length)}{RdbLength(Length)}{compressed}"))));

        Assert.InRange(item.MemoryBytes, Length, 3L * Length);
    }

    [Fact]
    public void Compact_hashes_take_the_names_of_their_templates()
    {
        const string Templates = "\u00F2\u0009\u0002\u0001a\u0001b\u00F2\u0003\u0001\u0001c";
        const string Packed = "\u001E\u0001p\u000E\u000E\0\0\0\u0003\0\u0009\u0001\u0081x\u0002\u0007\u0001\u00FF";
        const string Strings = "\u0020\u0001s\u0003\u0001y";

        var items = Load(Bytes(Rdb(Templates + Packed + Strings, "REDIS0015")));

        Assert.Equal(["p a=x b=7", "s c=y"], items.Select(Describe));
        Assert.Contains("template 3 is missing", Assert.Throws<InvalidDataException>(() => Load(Bytes(Rdb(Strings)))).Message);
        Assert.Contains("occurs twice", Assert.Throws<InvalidDataException>(() => Load(Bytes(Rdb(Templates + Templates)))).Message);

        static string Describe(Item hash)
        {
            var text = Encoding.ASCII.GetString(hash.Key);
            for (var field = ((CollectionItem)hash).Elements.First; field.IsFound; field.MoveNext())
                text += $" {Encoding.ASCII.GetString(NameTree.At(field))}={Encoding.ASCII.GetString(field.Value)}";
            return text;
        }
    }

    [Fact]
    public void Restore_that_Redis_propagates_without_a_checksum_gets_one()
    {
        var warnings = new ImportWarnings(TextWriter.Null);
        var translator = new ImportSink(static (_, _) => { }, static (_, _) => { }, warnings).Translator;
        ReadOnlyMemory<byte> payload = Bytes("\0\u0001v\u000F\0\0\0\0\0\0\0\0\0");

        var command = Assert.Single(translator.Translate(new SourceChange(0, Arg.Command("RESTORE", "k", 0, payload, "REPLACE"))));

        Assert.True(DumpFormat.HasValidChecksum(command[3].Span) && command[4].Is("REPLACE"));
    }

    [Fact]
    public void Collection_beyond_the_limits_of_RESTORE_is_decoded()
    {
        const int Count = 300_000;
        var members = string.Concat(Enumerable.Range(100_000, Count).Select(static i => $"\u0006{i}"));

        Assert.Equal(Count, Assert.Single(Load(Bytes(Rdb($"\u0002\u0001s{RdbLength(Count)}{members}")))).ElementCount);
    }

    [Theory]
    [InlineData("redis-6.2.rdb")]
    [InlineData("redis-8.8.rdb")]
    [InlineData("redis-8.8-xnack.rdb")]
    public void Every_truncation_and_every_changed_byte_is_detected(string name)
    {
        var bytes = File.ReadAllBytes(ImportTarget.FileOf(name));
        Assert.NotEmpty(Load(bytes));
        for (var i = 0; i < bytes.Length; i++)
        {
            Assert.Throws<EndOfStreamException>(() => Load(bytes[..i]));
            var changed = bytes.ToArray();
            changed[i] ^= (byte)(1 << (i % 8));
            var failure = Record.Exception(() => Load(changed));

            // Versions below 5 have no checksum, and a changed header can name one.
            Assert.True(failure is IOException or InvalidDataException || (i < 9 && failure is null), $"byte {i}: {failure}");
        }
    }

    private static List<Item> Load(byte[] bytes, TextWriter? output = null)
    {
        var items = new List<Item>();
        using var stream = new MemoryStream(bytes);
        var sink = new ImportSink((_, item) => items.Add(item), static (_, _) => { }, new ImportWarnings(output ?? TextWriter.Null));
        new RdbFile(new InputBuffer(stream), sink).Load();
        sink.ThrowIfRejected();
        return items;
    }
}
