using AkkaKv.Core.Search;

namespace AkkaKv.Testing;

/// <summary>Keeps saved indexes in memory.</summary>
internal sealed class MemoryCacheFiles : ICacheFiles
{
    public SortedDictionary<string, byte[]> Contents { get; } = new(StringComparer.Ordinal);

    /// <summary>The number of files that have been begun.</summary>
    public int Saves { get; private set; }

    /// <summary>Runs in the middle of a save, for each piece that it writes.</summary>
    public Action? OnWriting { get; set; }

    public IEnumerable<string> List() => [.. Contents.Keys];

    public T? Read<T>(string name, Func<Stream, T?> read)
        where T : class => read(new MemoryStream(Contents[name]));

    public bool TryWrite(string name, long bytes, Action<Stream> write)
    {
        Saves++;
        using var output = new ObservedStream(OnWriting);
        write(output);
        Contents[name] = output.ToArray();
        return true;
    }

    public void Delete(string name) => Contents.Remove(name);

    private sealed class ObservedStream(Action? onWriting) : MemoryStream
    {
        public override void Write(ReadOnlySpan<byte> buffer)
        {
            onWriting?.Invoke();
            base.Write(buffer);
        }
    }
}
