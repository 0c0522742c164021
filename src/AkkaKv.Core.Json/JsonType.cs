using AkkaKv.Core.Access;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Json;

/// <summary>The JSON type, see <see cref="JsonElements"/>.</summary>
internal sealed class JsonType() : ModuleType(ItemType.Json, ModuleName, TextVersion, "json", Categories.Json)
{
    public const string ModuleName = "ReJSON-RL";

    /// <summary>The encoding of Redis up to 8.6 and of Valkey: the text. All later versions read it too.</summary>
    public const int TextVersion = 3;

    /// <summary>The encoding of Redis 8.8.</summary>
    private const int CborVersion = 4;

    /// <summary>The elements that are visited in the time of one unit of <see cref="DumpLimits.WorkMax"/>.</summary>
    private const int ElementsPerWork = 4;

    public override string Noun => "JSON document";

    public override bool IsElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => JsonElements.IsValid(key, value);

    public override void Export(Item item, long now, CommandWriter commands)
    {
        // The text is shorter than the elements, unless forged ones refer to a container twice, which could multiply without end.
        var elements = ((CollectionItem)item).Elements;
        var document = new JsonTree(elements, new WorkBudget(long.MaxValue, elements.Bytes));
        using var text = new JsonBuffer(document.Budget);
        new JsonFormatter(document, text).Write(document.Root);
        if (document.Budget.IsExhausted) throw new InvalidDataException($"key '{BoundedText.Quote(item.Key)}' {ItemValidator.IsMalformed}");
        commands.Add("JSON.SET"u8).Add(item.Key).Add("$"u8).Add(text.Written);
    }

    protected override void Write(ref Execution x, CollectionItem item, ModuleWriter fields)
    {
        var document = new JsonTree(item.Elements, WorkBudget.Of(x.Budget));
        using var text = new JsonBuffer(document.Budget);
        new JsonFormatter(document, text).Write(document.Root);
        if (document.Budget.TrySettle(ref x.Budget)) fields.WriteString(text.Written);
    }

    protected override Tree Read(ref ModuleReader fields, int version)
    {
        if (version is not (TextVersion or CborVersion))
            fields.Fail($"ERR the JSON encoding is version {version}; Redis 8.0 to 8.8 save it as {TextVersion} or {CborVersion}");
        var text = fields.ReadString();
        if (fields.Error is not null) return default;

        var limits = fields.Limits;
        var elementsMax = ElementsPerWork * Math.Min(limits.WorkMax, long.MaxValue / ElementsPerWork);
        var budget = new WorkBudget(elementsMax, 2 * Math.Min(limits.UnpackedBytesMax, int.MaxValue));
        using var converted = new JsonBuffer(budget);
        var isConverted = version == TextVersion || new CborConverter(converted, budget, limits.Features).TryConvert(text);
        var error = JsonParser.Parse(version == TextVersion ? text : converted.Written, budget, out var value);
        var elements = JsonSplitter.Build(value.Text, budget);
        if (budget.IsExhausted) fields.Fail(LegacyErrors.TooMuchWork);
        if (!isConverted || error is not null) fields.Fail(isConverted ? error! : DumpedElements.BadFormat);
        if (value.Text.Length > limits.ValueBytesMax) fields.Fail(Errors.TooLarge);
        fields.TryCharge(budget.Elements / ElementsPerWork);
        return elements;
    }
}
