namespace AkkaKv.Cli;

/// <summary>The command history, stored in a file. If the file is inaccessible, the history lasts only for the current run.</summary>
internal sealed class CommandHistory
{
    private const int LinesMax = 1_000;

    private readonly string? _file;
    private readonly List<string> _lines = [];

    public CommandHistory(string? file)
    {
        _file = file;
        try
        {
            if (file is not null && File.Exists(file))
                _lines.AddRange(File.ReadLines(file).TakeLast(LinesMax));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _file = null;
        }
    }

    /// <summary>The lines, oldest first.</summary>
    public IReadOnlyList<string> Lines => _lines;

    /// <summary>Adds a line, unless it repeats the previous line or may contain a password.</summary>
    public void Add(string line)
    {
        var isSecret = line.StartsWith("auth ", StringComparison.OrdinalIgnoreCase)
            || line.StartsWith("hello ", StringComparison.OrdinalIgnoreCase);
        if (isSecret || (_lines.Count > 0 && _lines[^1] == line))
            return;

        _lines.Add(line);
        if (_lines.Count > LinesMax)
            _lines.RemoveAt(0);
        try
        {
            if (_file is not null)
                File.WriteAllLines(_file, _lines);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The line remains in memory for this run.
        }
    }
}
