using System.Collections.Concurrent;

namespace AkkaKv.Testing;

/// <summary>
/// The log of a server, a process or an actor system. A failed test saves the logs that it has created, and those of the fixtures.
/// </summary>
internal sealed class KeptLog
{
    private readonly ConcurrentQueue<string> _lines = new();

    /// <param name="name">The name of the file, without an extension. It need not be unique.</param>
    public KeptLog(string name)
    {
        Name = name;
        TestScope.Add(this);
    }

    public string Name { get; }

    public IEnumerable<string> Lines => _lines;

    public void Write(string line) => _lines.Enqueue(line);
}
