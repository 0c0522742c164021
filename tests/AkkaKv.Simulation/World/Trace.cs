using System.Globalization;

namespace AkkaKv.Simulation.World;

/// <summary>The record of a run: always a hash, which shows whether two runs were identical, and optionally readable lines.</summary>
internal sealed class Trace(Timeline timeline, bool recordsLines)
{
    private const int LinesMax = 20_000;

    private readonly Queue<string> _lines = new();

    /// <summary>FNV-1a over every event.</summary>
    public ulong Hash { get; private set; } = 14695981039346656037;

    public bool RecordsLines => recordsLines;

    public IReadOnlyCollection<string> Lines => _lines;

    /// <summary>Called with each new line, if set.</summary>
    public Action<string>? LineWritten { get; set; }

    public void Add(long kind, long a = 0, long b = 0, long c = 0)
    {
        Fold(timeline.Now);
        Fold(kind);
        Fold(a);
        Fold(b);
        Fold(c);
    }

    /// <summary>Records a readable line, which is not part of the hash.</summary>
    public void Log(string line)
    {
        if (!recordsLines) return;
        if (_lines.Count == LinesMax) _lines.Dequeue();
        var seconds = (timeline.Now / 1e9).ToString("F6", CultureInfo.InvariantCulture);
        var timestamped = $"{seconds,12}  {line}";
        _lines.Enqueue(timestamped);
        LineWritten?.Invoke(timestamped);
    }

    private void Fold(long value)
    {
        for (var shift = 0; shift < 64; shift += 16) Hash = (Hash ^ (((ulong)value >> shift) & 0xFFFF)) * 1099511628211;
    }
}
