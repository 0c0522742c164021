using AkkaKv.Core.Access;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search.Suggestions;

/// <summary>
/// Suggestion dictionaries, see <see cref="SuggestionsValue"/>. Redis dumps the number of suggestions, and then the text, weight and
/// payload of each, in any order. Both strings have one more byte, a terminator.
/// </summary>
internal sealed class SuggestionsType() : ModuleType(ItemType.Suggestions, "trietype0", PayloadsVersion, Group, Categories.Search)
{
    public const string Group = "suggestion";

    /// <summary>The current encoding. Version 0 has no payloads.</summary>
    private const int PayloadsVersion = 1;

    /// <summary>A dumped suggestion has at most this many bytes more than a stored one.</summary>
    private const int DumpedExtraBytes = 12;

    /// <summary>The work of dumping or restoring a suggestion apart from its bytes, in elements.</summary>
    private const int CopyCost = 16;

    /// <summary>Restored suggestions are sorted in batches of this many, so that the whole dictionary is not held twice.</summary>
    private const int BatchSize = 4096;

    public override string Noun => "suggestion dictionary";

    public override int Level => FeatureLevel.V7;

    public override bool IsElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        SuggestionKey.IsValid(key) && value.Length >= sizeof(float) && !float.IsNaN(SuggestionsValue.WeightIn(value));

    public override void Export(Item item, long now, CommandWriter commands)
    {
        for (var cursor = ((CollectionItem)item).Elements.First; cursor.IsFound; cursor.MoveNext())
        {
            var text = SuggestionKey.TextIn(cursor.Key);
            var weight = SuggestionsValue.WeightIn(cursor.Value);
            var payload = SuggestionsValue.PayloadIn(cursor.Value);

            // FT.SUGADD ignores a weight of 0, which only an increment can reach.
            commands.Add("FT.SUGADD"u8).Add(item.Key).Add(text).Add(weight == 0 ? 1.0 : weight);
            if (!payload.IsEmpty) commands.Add("PAYLOAD"u8).Add(payload);
            commands.End();
            if (weight == 0) commands.Add("FT.SUGADD"u8).Add(item.Key).Add(text).Add(-1).Add("INCR"u8).End();
        }
    }

    protected override void Write(ref Execution x, CollectionItem item, ModuleWriter fields)
    {
        var count = item.Elements.Count;
        var (bytes, work) = (item.Elements.Bytes + (DumpedExtraBytes * count), CopyCost * count);

        // The reply is a second copy of the dump.
        if (!x.Budget.TryAdmit(work, 2 * bytes) || !x.Budget.TryChargeElements(work)) return;
        fields.WriteInteger(count);
        for (var cursor = item.Elements.First; cursor.IsFound; cursor.MoveNext())
        {
            WriteTerminated(fields, SuggestionKey.TextIn(cursor.Key));
            fields.WriteDouble(SuggestionsValue.WeightIn(cursor.Value));
            WriteTerminated(fields, SuggestionsValue.PayloadIn(cursor.Value));
        }
    }

    protected override Tree Read(ref ModuleReader fields, int version)
    {
        var left = fields.ReadInteger();
        if (left < 0 || version > PayloadsVersion) fields.Fail();
        var elements = default(Tree);
        while (left > 0 && fields.Error is null)
        {
            var count = (int)Math.Min(left, BatchSize);
            using var batch = new TreeEdit(count);
            for (var i = 0; i < count && fields.Error is null; i++) ReadSuggestion(ref fields, version, batch);
            elements = batch.ApplyTo(elements);
            left -= count;
        }

        return elements;
    }

    private static void ReadSuggestion(ref ModuleReader fields, int version, TreeEdit batch)
    {
        var text = ReadTerminated(ref fields);
        var weight = (float)fields.ReadDouble();
        var payload = version == PayloadsVersion ? ReadTerminated(ref fields) : [];
        if (payload.Length > fields.Limits.ValueBytesMax) fields.Fail(Errors.TooLarge);
        if (float.IsNaN(weight)) fields.Fail();

        // Like Redis, this skips a text that FT.SUGADD would ignore.
        if (fields.TryCharge(CopyCost + (text.Length / 2)) && SuggestionKey.Of(text) is { } key)
            batch.Put(key, SuggestionsValue.Encode(weight, payload));
    }

    private static ReadOnlySpan<byte> ReadTerminated(scoped ref ModuleReader fields)
    {
        // Redis does not initialize the terminator of a payload, so it can be any byte.
        if (fields.ReadString() is [.. var text, _]) return text;
        fields.Fail();
        return [];
    }

    private static void WriteTerminated(ModuleWriter fields, ReadOnlySpan<byte> text) => text.CopyTo(fields.WriteZeroes(text.Length + 1));
}
