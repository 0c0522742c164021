using System.Buffers.Binary;

namespace AkkaKv.Core.State.Collections;

/// <summary>Many changes to a ranking, made at once as <see cref="TreeEdit"/> does. No name gets two different numbers.</summary>
/// <param name="changesMax">How many will be noted, at most.</param>
internal sealed class ScoreIndexEdit(ScoreIndex scoreIndex, int changesMax) : IDisposable
{
    private readonly TreeEdit _members = new(changesMax);
    private readonly TreeEdit _order = new(2 * changesMax);

    public void Put(ReadOnlySpan<byte> name, ulong number)
    {
        Span<byte> buffer = stackalloc byte[ScoreIndex.StackBufferBytes];
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        var cursor = new NameTree(scoreIndex.Members).Find(name);
        if (cursor.IsFound) _order.Remove(ScoreIndex.KeyOf(name, cursor.Value, buffer));
        _order.Put(ScoreIndex.KeyOf(name, bytes, buffer), []);
        NameTree.Put(_members, name, bytes);
    }

    /// <summary>Removes a name, if it is there.</summary>
    public void Remove(ReadOnlySpan<byte> name)
    {
        var cursor = new NameTree(scoreIndex.Members).Find(name);
        if (!cursor.IsFound) return;
        NameTree.Remove(_members, name);
        _order.Remove(ScoreIndex.KeyOf(name, cursor.Value, stackalloc byte[ScoreIndex.StackBufferBytes]));
    }

    /// <summary>The ranking with all changes that were noted.</summary>
    public ScoreIndex Complete() => new(_members.ApplyTo(scoreIndex.Members), _order.ApplyTo(scoreIndex.Order));

    public void Dispose()
    {
        _members.Dispose();
        _order.Dispose();
    }
}
