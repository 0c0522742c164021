using System.Buffers.Binary;

namespace AkkaKv.Core.State.Collections;

/// <summary>
/// A batch of changes to a <see cref="ScoreIndex"/>, applied like a <see cref="TreeEdit"/>. A batch must not give one name two different
/// numbers.
/// </summary>
/// <param name="changesMax">The maximum number of changes.</param>
internal sealed class ScoreIndexEdit(ScoreIndex scoreIndex, int changesMax) : IDisposable
{
    private readonly TreeEdit _members = new(changesMax);
    private readonly TreeEdit _order = new(2 * changesMax);

    /// <summary>Estimates the memory of a batch whose names have this total length.</summary>
    public static long BytesOf(long changes, long nameBytes) => (128 * changes) + (4 * nameBytes);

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

    /// <summary>Removes a name if it exists.</summary>
    public void Remove(ReadOnlySpan<byte> name)
    {
        var cursor = new NameTree(scoreIndex.Members).Find(name);
        if (!cursor.IsFound) return;
        NameTree.Remove(_members, name);
        _order.Remove(ScoreIndex.KeyOf(name, cursor.Value, stackalloc byte[ScoreIndex.StackBufferBytes]));
    }

    /// <summary>Returns the index with all changes applied.</summary>
    public ScoreIndex Complete() => new(_members.ApplyTo(scoreIndex.Members), _order.ApplyTo(scoreIndex.Order));

    public void Dispose()
    {
        _members.Dispose();
        _order.Dispose();
    }
}
