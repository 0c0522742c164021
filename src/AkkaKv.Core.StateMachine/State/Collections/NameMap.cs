using System.Buffers.Binary;
using AkkaKv.Resp;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// The fields of a hash or the members of a set, in one of two forms. The hashed form is a <see cref="NameTree"/>. In the sequenced form,
/// each name is preceded by a sequence number instead of its hash, so the tree is in insertion order, and a lookup is a linear search.
/// A write converts a collection to the hashed form when Redis, with its default settings, would convert a listpack to a hash table.
/// </summary>
/// <remarks>
/// The form is not stored: a small tree is sequenced if all its keys begin with two zero bytes. A hashed tree may happen to qualify. That
/// does no harm, because its hashes are then valid sequence numbers too.
/// </remarks>
internal readonly struct NameMap(Tree tree)
{
    /// <summary>The most fields of a sequenced hash: Redis's <c>hash-max-listpack-entries</c>.</summary>
    public const int SequencedFieldsMax = 512;

    /// <summary>The most members of a sequenced set: Redis's <c>set-max-listpack-entries</c>.</summary>
    public const int SequencedMembersMax = 128;

    /// <summary>The longest sequenced name or value: <c>hash-max-listpack-value</c> and <c>set-max-listpack-value</c>.</summary>
    public const int SequencedLengthMax = 64;

    /// <summary>The most <see cref="Tree.Bytes"/> of the sequenced form: those of the fullest hash, and of a field being written.</summary>
    public const int SequencedBytesMax = (SequencedFieldsMax + 1) * (2 + NameTree.HashBytes + (2 * SequencedLengthMax));

    /// <summary>The highest sequence number. When it has been used, the names are numbered again from 0.</summary>
    private const uint SequenceNumberMax = ushort.MaxValue;

    /// <summary>True for the sequenced form, and false for an empty tree.</summary>
    public bool IsSequenced => MayBeSequenced && HasSequenceNumber(Page.LastKeyOf(tree.LastPage));

    /// <summary>
    /// A test that reads only the root, and is false for nearly every hashed tree. It depends on the page layout, so it may only choose
    /// between algorithms that have the same result.
    /// </summary>
    public bool MayBeSequenced => tree.Bytes is > 0 and <= SequencedBytesMax && (Child.ChildrenOf(tree.Root) is { } children
        ? children[^1].BeginsAtOrBefore(((ulong)SequenceNumberMax + 1) << 32, [])
        : HasSequenceNumber(Page.KeyAt((byte[])tree.Root!, 0)));

    /// <summary>Returns true if the key of an element is valid in the sequenced form.</summary>
    public static bool HasSequenceNumber(ReadOnlySpan<byte> key) => key is [0, 0, _, _, ..];

    /// <summary>Appends a name to a sequenced tree that does not have it.</summary>
    public static void Append(TreeBuilder builder, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) => builder.TryAdd(
        NameTree.KeyOf((uint)builder.Count, name, stackalloc byte[NameTree.HashBytes + SequencedLengthMax]), value, isOrdered: false);

    /// <summary>Returns true if a name and its value are short enough for the sequenced form.</summary>
    public static bool IsShort(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) =>
        name.Length <= SequencedLengthMax && value.Length <= SequencedLengthMax;

    /// <summary>Returns the cursor of a name. It has no element if the name is absent.</summary>
    public TreeCursor Find(ReadOnlySpan<byte> name) => MayBeSequenced ? Search(name) : new NameTree(tree).Find(name);

    /// <summary>Returns true if a name exists. Unlike <see cref="Find"/>, it builds no cursor for a hashed tree.</summary>
    public bool Has(ReadOnlySpan<byte> name) => MayBeSequenced
        ? Search(name).IsFound
        : tree.TryGet(NameTree.KeyOf(name, stackalloc byte[NameTree.StackBufferBytes]), out _);

    /// <summary>Returns true if names that are added together should be added one by one, because they may keep their order.</summary>
    /// <param name="sequencedMax">See <see cref="Put"/>.</param>
    public bool MayAppend(int names, int sequencedMax) => names <= sequencedMax && (tree.IsEmpty || IsSequenced);

    /// <summary>Returns the tree with a name added, or its value replaced.</summary>
    /// <param name="sequencedMax">The most names in the sequenced form; 0 for a tree that is and stays hashed.</param>
    public Tree Put(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, int sequencedMax, TreeWriter? writer) =>
        sequencedMax == 0 || !(tree.IsEmpty || MayBeSequenced) ? new NameTree(tree).Put(name, value, writer).Tree
        : IsShort(name, value) ? PutShort(name, value, sequencedMax, writer)
        : PutHashed(name, value, writer);

    /// <summary>Returns the tree as after a <see cref="Put"/> of each name. Only for a tree that <see cref="MayAppend"/>.</summary>
    /// <param name="pairs">Each name, followed by its value.</param>
    public Tree PutAll(RequestArguments pairs, int sequencedMax, TreeWriter? writer)
    {
        // The writer of a new key accepts only an empty tree until it has acquired that.
        writer?.Acquire();
        var elements = tree;
        for (var i = PutIntoOnlyPage(ref elements, pairs, sequencedMax); i < pairs.Count; i += 2)
            elements = new NameMap(elements).Put(pairs[i], pairs[i + 1], sequencedMax, writer);
        return elements;
    }

    /// <inheritdoc cref="NameTree.Remove(RequestArguments, int, TreeWriter)"/>
    public Tree Remove(RequestArguments names, int step, TreeWriter? writer)
    {
        if (!MayBeSequenced) return new NameTree(tree).Remove(names, step, writer).Tree;
        var rest = tree;
        for (var i = 0; i < names.Count; i += step)
        {
            var cursor = new NameMap(rest).Find(names[i]);
            if (cursor.IsFound) rest = writer?.Remove(ref cursor) ?? cursor.Remove();
        }

        return rest;
    }

    /// <summary>Returns the tree in the hashed form.</summary>
    public Tree ToHashed()
    {
        if (!IsSequenced) return tree;
        var names = new NameTreeBuilder();
        for (var cursor = tree.First; cursor.IsFound; cursor.MoveNext()) names.Add(NameTree.At(cursor), cursor.Value);
        _ = names.TryComplete(out var hashed);
        return hashed;
    }

    /// <summary>
    /// Returns true if elements that are each valid in one of the forms have the same form, and different names. Sequence numbers come
    /// first, so only the beginning of a large tree is read.
    /// </summary>
    /// <param name="allowsSequenced">False if only the hashed form is valid.</param>
    public bool IsValid(bool allowsSequenced)
    {
        var isSequenced = allowsSequenced && IsSequenced;
        for (var cursor = tree.First; cursor.IsFound && HasSequenceNumber(cursor.Key); cursor.MoveNext())
        {
            if (isSequenced ? !Search(NameTree.At(cursor)).Key.SequenceEqual(cursor.Key) : !NameTree.IsKey(cursor.Key)) return false;
        }

        return true;
    }

    /// <summary>Edits a copy of a sequenced tree for as long as it is one page, so that a page is allocated once for all names.</summary>
    /// <returns>The number of arguments that have been used.</returns>
    private static int PutIntoOnlyPage(ref Tree tree, RequestArguments pairs, int sequencedMax)
    {
        if (tree.Bytes > Page.OnlyPageBytesMax) return 0;
        Span<byte> page = stackalloc byte[Page.OnlyPageBytesMax];
        Span<byte> keyBuffer = stackalloc byte[NameTree.HashBytes + SequencedLengthMax];
        var (length, used) = ((int)tree.Bytes, 0);
        tree.CopyTo(page[..length]);
        for (; used < pairs.Count && IsShort(pairs[used], pairs[used + 1]); used += 2)
        {
            var at = OffsetOf(page[..length], pairs[used]);
            var (end, number) = at < length ? (Page.Read(page, at).End, NumberIn(Page.KeyAt(page, at)))
                : (at, NumberAfter(page[..length]));
            if (at == length && (number > SequenceNumberMax || Page.Count(page[..length]) >= sequencedMax)) break;
            var key = NameTree.KeyOf((uint)number, pairs[used], keyBuffer);
            var newEnd = at + Page.LengthOf(key, pairs[used + 1]);
            if (length + newEnd - end > page.Length) break;
            page[end..length].CopyTo(page[newEnd..]);
            Page.Write(page[at..], key, pairs[used + 1]);
            length += newEnd - end;
        }

        if (used > 0) tree = new Tree(page[..length].ToArray(), length);
        return used;
    }

    private static long NumberIn(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadUInt32BigEndian(key);

    /// <summary>Returns the sequence number of a name that is appended to the last page.</summary>
    private static long NumberAfter(ReadOnlySpan<byte> page) => page.IsEmpty ? 0 : NumberIn(Page.LastKeyOf(page)) + 1;

    /// <summary>Returns the offset of the element with a name; the length of the page if it has none.</summary>
    private static int OffsetOf(ReadOnlySpan<byte> page, ReadOnlySpan<byte> name)
    {
        for (var at = 0; at < page.Length;)
        {
            var (key, value, end) = Page.Read(page, at);

            // Names often share a prefix, so the last byte rules out most of them.
            if (value - key == NameTree.HashBytes + name.Length
                && (name.IsEmpty || (page[value - 1] == name[^1] && NameTree.In(page[key..value]).SequenceEqual(name))))
            {
                return at;
            }

            at = end;
        }

        return page.Length;
    }

    /// <summary>Returns the cursor of a name, or the end of the tree, by a linear search. That works in both forms.</summary>
    private TreeCursor Search(ReadOnlySpan<byte> name)
    {
        if (Child.ChildrenOf(tree.Root) is not null) return SearchPages(name);
        var page = (byte[]?)tree.Root ?? [];
        return TreeCursor.InOnlyPage(tree, page, OffsetOf(page, name));
    }

    private TreeCursor SearchPages(ReadOnlySpan<byte> name)
    {
        var cursor = tree.First;
        var at = OffsetOf(cursor.CurrentPage, name);
        while (at == cursor.CurrentPage.Length && cursor.MoveToNextPage()) at = OffsetOf(cursor.CurrentPage, name);
        if (cursor.IsFound) cursor.SkipBytes(at);
        return cursor;
    }

    private Tree PutShort(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, int sequencedMax, TreeWriter? writer)
    {
        var cursor = Search(name);
        var number = cursor.IsFound ? NumberIn(cursor.Key) : NumberAfter(cursor.CurrentPage);
        if (!cursor.IsFound && (number > SequenceNumberMax + 1 || tree.Count >= sequencedMax)) return PutHashed(name, value, writer);
        if (!cursor.IsFound && number > SequenceNumberMax) return new NameMap(Renumbered()).Put(name, value, sequencedMax, writer);

        var key = NameTree.KeyOf((uint)number, name, stackalloc byte[NameTree.HashBytes + SequencedLengthMax]);
        if (tree.Bytes + Page.LengthOf(key, value) > SequencedBytesMax) return PutHashed(name, value, writer);
        return writer?.Put(ref cursor, key, value) ?? cursor.Put(key, value);
    }

    private Tree PutHashed(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, TreeWriter? writer) =>
        new NameTree(ToHashed()).Put(name, value, writer).Tree;

    private Tree Renumbered()
    {
        var builder = new TreeBuilder();
        for (var cursor = tree.First; cursor.IsFound; cursor.MoveNext()) Append(builder, NameTree.At(cursor), cursor.Value);
        return builder.Complete();
    }
}
