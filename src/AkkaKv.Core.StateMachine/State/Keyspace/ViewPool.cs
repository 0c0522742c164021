namespace AkkaKv.Core.State;

/// <summary>The views with which the writer reads and writes records. Each command reuses those of the previous one.</summary>
internal sealed class ViewPool
{
    /// <summary>A command that uses more views allocates the others. A write takes two: the old version and the new one.</summary>
    private const int Capacity = 8;

    private readonly RecordItem?[] _views = new RecordItem?[Capacity];
    private int _taken;

    /// <summary>Returns a view that is valid until the next command.</summary>
    public RecordItem Take() => _taken < Capacity ? _views[_taken++] ??= new RecordItem() : new RecordItem();

    public void BeginCommand() => _taken = 0;

    /// <summary>Lets go of the slabs.</summary>
    public void EndEntry()
    {
        foreach (var view in _views) view?.Clear();
    }
}
