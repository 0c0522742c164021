using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Json;

/// <summary>A command that puts a value at a path, and creates the last member of the path if it is missing.</summary>
internal abstract class JsonPutCommand(int code, string line, string summary, KeySpec? keys = null)
    : JsonCommand(code, line, summary, Grows, keys)
{
    /// <summary>Gets the document of an item. If the path replaces all of it, the item may be a view, and the document is empty.</summary>
    protected static string? Open(Item? item, JsonPath path, WorkBudget budget, out JsonTree document) =>
        Open(path.IsRoot && item?.Type == ItemType.Json ? null : item, budget, out document);

    /// <summary>Parses the path and the value that follows it.</summary>
    protected static string? Parse(in Execution x, int index, WorkBudget budget, out JsonPath path, out JsonLiteral value)
    {
        var error = ParsePath(x, index, budget, out path);
        return JsonParser.Parse(x[index + 1], budget, out value) ?? error;
    }

    /// <summary>Changes a document. Returns the error reply, or null.</summary>
    /// <param name="document">Becomes the next version.</param>
    /// <param name="isDone">False if the condition does not hold, or the parent of a new member is missing.</param>
    protected string? Put(
        in Execution x, ref JsonTree document, JsonPath path, JsonLiteral value, SetCondition condition, out bool isDone)
    {
        isDone = !document.IsEmpty || condition != SetCondition.IfPresent;
        if (!isDone) return null;
        if (document.IsEmpty) return path.IsRoot ? Create(x, ref document, value.Text) : JsonErrors.NotAtRoot;

        var matches = JsonPathEvaluator.Select(document, path);
        var editor = new JsonEditor(document);
        isDone = condition == SetCondition.Always || (condition == SetCondition.IfPresent) == (matches.Count > 0);
        if (!isDone || document.Budget.IsExhausted) return null;
        var error = matches.Count == 0
            ? AddMember(editor, path, value, out isDone)
            : value.CheckDepth(matches.Max(static match => match.Depth));
        if (error is not null || !isDone) return error;
        Change(editor, matches, value);
        return Apply(x, editor, out document);
    }

    protected virtual void Change(JsonEditor editor, List<JsonNode> matches, JsonLiteral value)
    {
        foreach (var match in matches)
        {
            if (editor.TryClaim(match)) editor.Replace(match, value.Text);
        }
    }

    /// <summary>Stores the result of <see cref="Put"/> and replies. Returns null, which is no error.</summary>
    protected static string? Complete(ref Execution x, scoped in WriteTarget target, JsonTree document, bool isDone)
    {
        if (isDone) x.Reply.Ok();
        else x.Reply.Null();
        if (isDone) Store(ref x, target, document);
        return null;
    }

    private static string? Create(in Execution x, ref JsonTree document, byte[] text)
    {
        if (text.Length > x.ValueBytesMax) return JsonErrors.TooLarge(x.ValueBytesMax);
        if (!document.Budget.IsExhausted) document = document with { Elements = JsonSplitter.Build(text, document.Budget) };
        return null;
    }

    private static string? AddMember(JsonEditor editor, JsonPath path, JsonLiteral value, out bool isDone)
    {
        isDone = false;
        if (!path.IsStatic) return "ERR wrong static path: a path that matches nothing must consist of single names and indexes";
        if (path.Steps[^1].Selectors[0] is not JsonName name) return "ERR array index out of range";
        if (JsonPathEvaluator.Select(editor.Document, path.Parent) is not [{ Kind: JsonKind.Object } parent]) return null;

        using var member = new JsonBuffer(editor.Document.Budget);
        member.Add('{').Add(name.Quoted).Add(':').Add(value.Text).Add('}');
        editor.Insert(parent, index: -1, member.Written.ToArray());
        isDone = true;
        return value.CheckDepth(parent.Depth + 1);
    }
}

/// <summary>Keeps the key's expiry, even if it replaces the whole document.</summary>
internal sealed class JsonSet() : JsonPutCommand(
    522, "JSON.SET key path value [NX|XX] [FPHA FP16|BF16|FP32|FP64]", "Sets the values at a path, or creates a document.")
{
    protected override string? Check(RequestArguments arguments) => ReadOptions(arguments, out _, out _);

    protected override string? Run(ref Execution x, WorkBudget budget)
    {
        ReadOptions(x.Arguments, out var condition, out var format);
        if ((Parse(x, 2, budget, out var path, out var value) ?? format?.RoundArrays(ref value, budget, x.Features)) is { } invalid)
            return invalid;
        var target = x.LookupForWrite(x[1], path.IsRoot ? ItemAccess.View : ItemAccess.Open);
        if (Open(target.Item, path, budget, out var document) is { } wrongType) return wrongType;

        if (path.IsRoot && target.Item is not null)
        {
            if (condition == SetCondition.IfAbsent) return Complete(ref x, target, document, isDone: false);
            condition = SetCondition.Always;
        }

        return Put(x, ref document, path, value, condition, out var isDone) ?? Complete(ref x, target, document, isDone);
    }

    private string? ReadOptions(RequestArguments arguments, out SetCondition condition, out FloatFormat? format)
    {
        (condition, format) = (SetCondition.Always, null);
        for (var i = 4; i < arguments.Count; i++)
        {
            if (condition == SetCondition.Always && arguments.Is(i, "NX"u8)) condition = SetCondition.IfAbsent;
            else if (condition == SetCondition.Always && arguments.Is(i, "XX"u8)) condition = SetCondition.IfPresent;
            else if (!arguments.Is(i, "FPHA"u8)) return Errors.Syntax;
            else if (++i == arguments.Count) return Errors.WrongNumberOfArguments(Name);
            else if ((format = FloatFormat.Find(arguments[i])) is null) return "ERR invalid FPHA type: use FP16, BF16, FP32 or FP64";
        }

        return null;
    }
}

/// <summary>Applies the triples in their order. If one of them cannot be applied, none is.</summary>
internal sealed class JsonMSet() : JsonPutCommand(
    523, "JSON.MSET key path value [key path value ...]", "Sets values in several documents atomically.", new KeySpec(1, -1, 3))
{
    /// <summary>The cost of looking up and storing a key, in visited elements.</summary>
    private const int KeyCost = 100;

    /// <summary>The memory of a key in the dictionary, and then in the table and the undo log.</summary>
    private const int KeyBytes = 320;

    protected override string? Check(RequestArguments arguments) => arguments.Count % 3 == 1 ? null : Errors.WrongNumberOfArguments(Name);

    protected override string? Run(ref Execution x, WorkBudget budget)
    {
        var documents = new OrderedDictionary<string, (JsonTree Tree, long AllocatedBytes)>(StringComparer.Ordinal);
        for (var i = 1; i < x.Count && budget.Visit(KeyCost) && budget.Allocate(2L * x[i].Length) && budget.Hold(KeyBytes); i += 3)
        {
            var (key, before) = (BoundedText.KeyOf(x[i]), budget.MemoryBytes);
            var error = Parse(x, i + 1, budget, out var path, out var value);
            if (!documents.TryGetValue(key, out var document))
                error ??= Open(path.IsRoot ? x.Peek(x[i]) : x.Find(x[i]), path, budget, out document.Tree);
            if (error is not null) return error;
            if (Put(x, ref document.Tree, path, value, SetCondition.Always, out var isDone) is { } failure) return failure;
            if (!isDone) return JsonErrors.Missing(path);
            documents[key] = (document.Tree, document.AllocatedBytes + budget.MemoryBytes - before);
        }

        foreach (var (key, (tree, allocatedBytes)) in documents)
        {
            var target = x.LookupForWrite(Encoding.Latin1.GetBytes(key), ItemAccess.View);
            Store(ref x, target, tree, x.Features.ChargesAllWork ? allocatedBytes : null);
        }

        x.Reply.Ok();
        return null;
    }
}

internal sealed class JsonMerge() : JsonPutCommand(524, "JSON.MERGE key path value", "Applies a merge patch (RFC 7396) at a path.")
{
    protected override string? Run(ref Execution x, WorkBudget budget)
    {
        var target = x.LookupForWrite(x[1]);
        if (Parse(x, 2, budget, out var path, out var patch) is { } invalid) return invalid;
        if (Open(target.Item, budget, out var document) is { } wrongType) return wrongType;
        return Put(x, ref document, path, patch, SetCondition.Always, out var isDone) ?? Complete(ref x, target, document, isDone);
    }

    protected override void Change(JsonEditor editor, List<JsonNode> matches, JsonLiteral value)
    {
        foreach (var match in matches.OrderBy(static match => match.Depth)) editor.Merge(match, value.Node);
    }
}
