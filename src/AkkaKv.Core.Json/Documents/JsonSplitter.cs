using System.Buffers.Binary;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Json;

/// <summary>Stores compact text as elements, and splits the containers that are too large (see <see cref="JsonElements"/>).</summary>
/// <param name="document">The version whose ids are taken.</param>
internal sealed class JsonSplitter(JsonTree document)
{
    /// <summary>The longest packed container. A document of this size is still one record.</summary>
    public const int PackedBytesMax = 4000;

    /// <summary>The longest packed array of numbers. A vector is written as a whole, and its numbers are shorter than a key.</summary>
    private const int NumbersBytesMax = 96 * 1024;

    /// <summary>The cost of sorting and writing an element in a batch, in visited elements, and its memory beside the text.</summary>
    private const int ElementCost = 12;
    private const int ElementBytes = 48;

    private readonly WorkBudget _budget = document.Budget;
    private uint _lastId = document.IsEmpty ? 0 : JsonElements.IdOf(Page.LastKeyOf(document.Elements.LastPage));

    /// <summary>True if a container got no id, which takes terabytes of writes to one document. The edits are then incomplete.</summary>
    public bool IsOutOfIds { get; private set; }

    /// <summary>Returns the elements of a new document.</summary>
    public static Tree Build(ReadOnlySpan<byte> text, WorkBudget budget)
    {
        if (text.Length <= PackedBytesMax && Page.Join([], JsonElements.RootKey, text, []) is var page) return new Tree(page, page.Length);
        using var edit = new TreeEdit(changes: 1);
        new JsonSplitter(new JsonTree(default, budget)).Put(edit, JsonElements.RootKey, text);
        return budget.IsExhausted ? default : edit.ApplyTo(default);
    }

    /// <summary>Stores a value under a key, and leaves the index of its parent as it is.</summary>
    /// <param name="text">Begins with the value, or with its name if the key is in an object.</param>
    /// <returns>The length of the name and the value.</returns>
    public int Put(TreeEdit edit, scoped ReadOnlySpan<byte> key, ReadOnlySpan<byte> text)
    {
        var start = JsonElements.PrefixLength(JsonElements.IdOf(key), text);
        var packed = PackedLength(text[start..]);
        if (packed > 0)
        {
            Write(edit, key, text[..(start + packed)]);
            return start + packed;
        }

        var id = NextId(isObject: text[start] == '{');
        byte[] reference = [.. text[..start], JsonElements.SplitMarker, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32BigEndian(reference.AsSpan(start + 1), id);
        Write(edit, key, reference);
        Write(edit, JsonElements.Key(stackalloc byte[JsonElements.KeyBytesMax], id), []);

        var end = start;
        for (var label = JsonLabels.Middle; !JsonText.IsClosing(text[end]) && !_budget.IsExhausted; label += JsonLabels.Step)
            end += 1 + Add(edit, id, label, text[(end + 1)..]);
        return end + 1;
    }

    /// <summary>Stores a new child of a split container, like <see cref="Put"/>, and enters it into the index of an object.</summary>
    public int Add(TreeEdit edit, uint id, ulong label, ReadOnlySpan<byte> text)
    {
        Span<byte> key = stackalloc byte[JsonElements.KeyBytesMax];
        if (JsonElements.IsObject(id)) Write(edit, JsonElements.IndexKey(key, id, text[..JsonText.EndOfString(text, 0)], label), []);
        return Put(edit, JsonElements.Key(key, id, label), text);
    }

    /// <summary>Removes a child of a split container, but not the elements of its own children.</summary>
    public void Remove(TreeEdit edit, in JsonNode child)
    {
        if (!_budget.Visit(2 * ElementCost) || !_budget.Allocate(2 * ElementBytes)) return;
        var (id, label) = (JsonElements.IdOf(child.Key), JsonElements.LabelOf(child.Key));
        edit.Remove(child.Key);
        if (JsonElements.IsObject(id)) edit.Remove(JsonElements.IndexKey(stackalloc byte[JsonElements.KeyBytesMax], id, child.Name, label));
    }

    /// <summary>Returns the length of the value at the start of a text; -1 if it must be split.</summary>
    private int PackedLength(ReadOnlySpan<byte> text)
    {
        if (text[0] == JsonElements.SplitMarker) return JsonElements.ReferenceBytes;
        if (text[0] is not ((byte)'[' or (byte)'{')) return JsonText.EndOfValue(text, 0);
        var length = JsonText.EndOfValue(text[..Math.Min(text.Length, PackedBytesMax)], 0);
        _budget.Scan(length < 0 ? PackedBytesMax : length);
        return length < 0 ? JsonText.EndOfNumbers(text[..Math.Min(text.Length, NumbersBytesMax)]) : length;
    }

    private void Write(TreeEdit edit, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (_budget.Visit(ElementCost) && _budget.Allocate(ElementBytes + value.Length)) edit.Put(key, value);
    }

    private uint NextId(bool isObject)
    {
        IsOutOfIds |= _lastId > JsonElements.IdMax - (2 * JsonElements.IdStep);
        if (!IsOutOfIds) _lastId += JsonElements.IdStep;
        return _lastId - (_lastId % JsonElements.IdStep) + (isObject ? 1U : 0);
    }
}
