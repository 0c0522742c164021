using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Json;

/// <summary>A JSON command.</summary>
internal abstract class JsonCommand(int code, string line, string summary, CommandFlags flags, KeySpec? keys = null)
    : BudgetedOperation(code, "json", line, summary, flags, keys ?? KeySpec.One)
{
    /// <summary>The flags of a command that can make a document larger.</summary>
    protected const CommandFlags Grows = CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.GrowsValue;

    /// <summary>Text is in a buffer that doubles, and then in pages or in the reply.</summary>
    protected sealed override int Overhead => 3;

    /// <summary>A read starts inline whatever the size of the document, because most paths touch little of it.</summary>
    internal override long ElementsIn(RequestArguments arguments, CollectionItem collection) => 0;

    /// <summary>Parses the path in an argument. Without that argument, it is the root.</summary>
    protected static string? ParsePath(in Execution x, int index, WorkBudget budget, out JsonPath path)
    {
        path = JsonPath.LegacyRoot;
        return index < x.Count ? JsonPathParser.Parse(x[index], budget, out path) : null;
    }

    /// <summary>Gets the document of an item, which is empty for an absent key. Returns the error for another type, or null.</summary>
    protected static string? Open(Item? item, WorkBudget budget, out JsonTree document)
    {
        var isDocument = item?.Type == ItemType.Json;
        document = new JsonTree(isDocument ? ((CollectionItem)item!).Elements : default, budget);
        return item is null || isDocument ? null : JsonErrors.WrongType;
    }

    /// <summary>Replies with a value as compact text.</summary>
    protected static void ReplyText(ref Execution x, JsonTree document, in JsonNode node)
    {
        if (!node.IsSplit)
        {
            if (document.Budget.Allocate(node.Text.Length)) x.Reply.Bulk(node.Text);
            return;
        }

        using var text = new JsonBuffer(document.Budget);
        new JsonFormatter(document, text).Write(node);
        x.Reply.Bulk(text.Written);
    }

    /// <summary>Stores a document unless the budget is exhausted. Nothing may be charged or fail afterwards.</summary>
    /// <param name="allocatedBytes">The document's part of the budget's memory; null for all of it.</param>
    protected static void Store(ref Execution x, scoped in WriteTarget target, JsonTree document, long? allocatedBytes = null)
    {
        if (document.Budget.IsExhausted) return;
        x.Write(target, document, elements: 1, Limits.ElementWriteBytes + (allocatedBytes ?? document.Budget.MemoryBytes));
    }

    /// <summary>Applies an editor's changes, if it has any, and stores the result. Returns the error reply, or null.</summary>
    protected string? Store(ref Execution x, scoped in WriteTarget target, JsonEditor editor)
    {
        if (!editor.HasChanges) return null;
        var error = Apply(x, editor, out var document);
        if (error is null) Store(ref x, target, document);
        return error;
    }

    /// <summary>Makes the next version of a document. Its text must stay short enough for DUMP and an export.</summary>
    protected string? Apply(in Execution x, JsonEditor editor, out JsonTree document)
    {
        var error = editor.Apply(out var elements);
        document = editor.Document with { Elements = elements };
        var isTooLarge = Is(CommandFlags.GrowsValue) && elements.Bytes > Math.Max(x.ValueBytesMax, editor.Document.Elements.Bytes);
        return error ?? (isTooLarge ? JsonErrors.TooLarge(x.ValueBytesMax) : null);
    }
}
