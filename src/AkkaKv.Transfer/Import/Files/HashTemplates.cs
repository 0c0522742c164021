using AkkaKv.Core;
using AkkaKv.Core.Operations.Rdb;

namespace AkkaKv.Transfer;

/// <summary>
/// The compact hashes in an RDB file of Redis 8.10. The file lists each set of field names once, as a template, and a hash has only its
/// values and the template's id. Malformed input throws <see cref="InvalidDataException"/>.
/// </summary>
internal sealed class HashTemplates(RdbScanner scanner)
{
    public const byte Opcode = 242;

    private const byte ValuesInListPack = 30, Values = 32;

    /// <summary>The names as a payload of DUMP has them, and their number.</summary>
    private readonly Dictionary<ulong, (byte[] Names, ulong Count)> _templates = [];

    public static bool IsHash(byte type) => type is ValuesInListPack or Values;

    /// <summary>Reads what follows the <see cref="Opcode"/>.</summary>
    public void ReadTemplate()
    {
        const int CountedNames = 1;
        var (id, count, names) = (scanner.ReadLength(), scanner.ReadLength(), new DumpWriter());
        names.WriteNumber(CountedNames);
        names.WriteNumber((long)count);
        names.WriteBytes(scanner.TryCaptureStrings(count, out var strings) ? strings : throw Invalid(id, "is too large"));
        if (!_templates.TryAdd(id, (names.Written.ToArray(), count)))
            throw Invalid(id, "occurs twice");
    }

    /// <summary>Reads a hash, and converts it to the encoding that DUMP uses. Returns false if it is too large for the store.</summary>
    public bool TryReadHash(byte type, out DumpType encoding, out ReadOnlySpan<byte> content)
    {
        encoding = type == Values ? DumpType.NamesAndValues : DumpType.NamesAndValuesInListPack;
        var id = type == Values ? scanner.ReadLength() : 0;
        if (!scanner.TryCaptureStrings(type == Values ? Find(id).Count : 1, out content))
            return false;
        content = (byte[])[.. Find(type == Values ? id : IdIn(content)).Names, .. content];
        return true;
    }

    private static ulong IdIn(ReadOnlySpan<byte> values) =>
        DumpedString.TryRead(ref values, out var text, Features.Current) && text.TryOpen(out var bytes)
        && PackedElements.TryOpen(Packing.ListPack, bytes, Features.Current, out var packed) && packed.TryTake(out long id)
            ? (ulong)id
            : throw new InvalidDataException("a compact hash is invalid");

    private static InvalidDataException Invalid(ulong id, string problem) => new($"the hash template {id} {problem}");

    private (byte[] Names, ulong Count) Find(ulong id) =>
        _templates.TryGetValue(id, out var found) ? found : throw Invalid(id, "is missing");
}
