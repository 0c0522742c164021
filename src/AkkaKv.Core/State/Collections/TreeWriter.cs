namespace AkkaKv.Core.State.Collections;

/// <summary>
/// Changes single elements in place, where nobody else can see that: so a write leaves next to nothing to the garbage collector. What
/// somebody else may have is copied first, as by <see cref="Place.Put"/>, and is the writer's own from then on.
/// <para>
/// A root is its own if it made it, or got it by <see cref="Claim.TryTake"/>; a child is if the node above is, and says so
/// (<see cref="Child.IsOwn"/>). The copy of a node says so of none. Thus a whole tree is given away by giving away its root, in no time.
/// </para>
/// <para>A change uses up the tree that it is made to, and all places in it. The replica's thread only.</para>
/// </summary>
internal sealed class TreeWriter
{
    private readonly SparePages _spare = new();

    /// <summary>Whose trees are about to be changed, until the first change.</summary>
    private CollectionItem? _item;

    /// <summary>Its own roots: a sorted set has two.</summary>
    private (object? One, object? Other) _roots;

    /// <summary>Turns to the trees of an item, or to none. After a change another item must take its place.</summary>
    public void TurnTo(CollectionItem? item) => (_item, _roots) = (item, default);

    /// <summary>True if nobody else has the roots of a collection.</summary>
    public bool Owns(Tree elements, ICollectionIndex? index) =>
        Owns(elements.Root) && (index is null || (index is SortedOrder order && Owns(order.Members.Root)));

    /// <inheritdoc cref="Place.Put"/>
    public Tree Put(ref Place place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var length = Page.LengthOf(key, value);
        if (!TryMakeRoom(ref place, length, out var tree, out var room)) return Adopt(place, place.Put(key, value));
        Page.Write(room, key, value);
        return tree;
    }

    /// <inheritdoc cref="Place.Remove"/>
    public Tree Remove(ref Place place) => TryMakeRoom(ref place, 0, out var tree, out _) ? tree : Adopt(place, place.Remove());

    private bool Owns(object? root) => root is not null && (root == _roots.One || root == _roots.Other);

    private void Exchange(object? root, object? next)
    {
        if (root != next) _roots = (next, _roots.One == root ? _roots.Other : _roots.One);
    }

    /// <summary>Room for an element of so many bytes in place of what stands there; false if pages must be cut or joined.</summary>
    private bool TryMakeRoom(ref Place place, int length, out Tree tree, out Span<byte> room)
    {
        var isOwn = OwnWayTo(ref place);
        var (old, growth) = (place.InPage, length - (place.End - place.Start));
        tree = default;
        room = default;
        if (!Splicing.KeepsShape(place, growth)) return false;

        var page = old;
        if (!isOwn || growth != 0)
        {
            page = _spare.Take(old.Length + growth);
            old.AsSpan(0, place.Start).CopyTo(page);
            old.AsSpan(place.End).CopyTo(page.AsSpan(place.Start + length));
            Link(place, place.Depth, page);
            if (isOwn) _spare.Add(old);
        }

        var more = (length > 0 ? 1 : 0) - (place.IsFound ? 1 : 0);
        for (var level = 0; more != 0 && level < place.Depth; level++) place[level].Child.Grow(more);
        tree = new Tree(place.Depth == 0 ? page : place.Tree.Root, place.Tree.Bytes + growth);
        room = page.AsSpan(place.Start, length);
        return true;
    }

    /// <summary>Copies the nodes above a place that are not its own yet.</summary>
    /// <returns>True if the page is its own.</returns>
    private bool OwnWayTo(ref Place place)
    {
        if (_item?.Claim.TryTake() == true) _roots = (_item.Elements.Root, (_item.Index as SortedOrder)?.Members.Root);
        _item = null;
        var isOwn = Owns(place.Tree.Root);
        for (var level = 0; level < place.Depth; level++)
        {
            if (!isOwn)
            {
                var copy = Child.Share(place[level].Children);
                Link(place, level, copy);
                place[level] = place[level] with { Children = copy };
            }

            isOwn = place[level].Child.IsOwn;
        }

        return isOwn;
    }

    /// <summary>Puts a copy where the node or page is that has so many nodes above it.</summary>
    private void Link(in Place place, int depth, object copy)
    {
        if (depth == 0) Exchange(place.Tree.Root, copy);
        else place[depth - 1].Child.Own(copy);
    }

    /// <summary>The root of a spliced tree is new, unless the old one has given way to its last child, which others may have.</summary>
    private Tree Adopt(in Place place, Tree spliced)
    {
        if (place.Depth == 0 || place[0].Children.Length > 2) Exchange(place.Tree.Root, spliced.Root);
        return spliced;
    }
}
