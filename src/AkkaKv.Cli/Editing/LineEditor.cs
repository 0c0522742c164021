using System.Text;

namespace AkkaKv.Cli;

/// <summary>
/// Edits a line on a terminal, with history, completion and dimmed argument hints after the cursor. A line that is wider than the terminal
/// scrolls horizontally with the cursor.
/// </summary>
internal sealed class LineEditor(CommandHistory history, CommandReference reference, bool hasColor)
{
    private IReadOnlyList<string> _completions = [];
    private int _completionIndex;

    /// <summary>Reads a line. Returns null on Ctrl-D at an empty line.</summary>
    public string? ReadLine(string prompt)
    {
        var buffer = new LineBuffer(history.Lines);
        Console.TreatControlCAsInput = true;
        try
        {
            while (true)
            {
                Draw(prompt, buffer, withHint: true);
                var key = Console.ReadKey(intercept: true);
                if (key.Key == ConsoleKey.Enter)
                {
                    Draw(prompt, buffer, withHint: false);
                    Console.WriteLine();
                    return buffer.Text.Trim();
                }

                if (key.Key == ConsoleKey.D && key.Modifiers == ConsoleModifiers.Control && buffer.Text.Length == 0)
                {
                    Console.WriteLine();
                    return null;
                }

                Apply(buffer, key);
            }
        }
        finally
        {
            Console.TreatControlCAsInput = false; // Ctrl-C must be able to interrupt a slow command.
        }
    }

    /// <summary>Applies a key press to the line.</summary>
    public void Apply(LineBuffer buffer, ConsoleKeyInfo key)
    {
        if (key.Key == ConsoleKey.Tab)
        {
            Complete(buffer);
            return;
        }

        _completions = [];
        if (key.Modifiers.HasFlag(ConsoleModifiers.Control))
            ApplyControl(buffer, key.Key);
        else
            ApplyPlain(buffer, key);
    }

    private static void ApplyControl(LineBuffer buffer, ConsoleKey key)
    {
        switch (key)
        {
            case ConsoleKey.A: buffer.MoveToStart(); break;
            case ConsoleKey.E: buffer.MoveToEnd(); break;
            case ConsoleKey.B: buffer.MoveLeft(); break;
            case ConsoleKey.F: buffer.MoveRight(); break;
            case ConsoleKey.P: buffer.ShowOlder(); break;
            case ConsoleKey.N: buffer.ShowNewer(); break;
            case ConsoleKey.D: buffer.DeleteAt(); break;
            case ConsoleKey.H: buffer.DeleteBefore(); break;
            case ConsoleKey.K: buffer.DeleteToEnd(); break;
            case ConsoleKey.U: buffer.DeleteToStart(); break;
            case ConsoleKey.W or ConsoleKey.Backspace: buffer.DeleteWordBefore(); break;
            case ConsoleKey.LeftArrow: buffer.MoveWordLeft(); break;
            case ConsoleKey.RightArrow: buffer.MoveWordRight(); break;
            case ConsoleKey.C: buffer.Replace(""); break;
            case ConsoleKey.L: Console.Write("\u001b[H\u001b[2J"); break;
        }
    }

    private static void ApplyPlain(LineBuffer buffer, ConsoleKeyInfo key)
    {
        switch (key.Key)
        {
            case ConsoleKey.Backspace: buffer.DeleteBefore(); break;
            case ConsoleKey.Delete: buffer.DeleteAt(); break;
            case ConsoleKey.LeftArrow: buffer.MoveLeft(); break;
            case ConsoleKey.RightArrow: buffer.MoveRight(); break;
            case ConsoleKey.Home: buffer.MoveToStart(); break;
            case ConsoleKey.End: buffer.MoveToEnd(); break;
            case ConsoleKey.UpArrow: buffer.ShowOlder(); break;
            case ConsoleKey.DownArrow: buffer.ShowNewer(); break;
            case ConsoleKey.Escape: buffer.Replace(""); break;
            default:
                if (!char.IsControl(key.KeyChar))
                    buffer.Insert(key.KeyChar.ToString());
                break;
        }
    }

    /// <summary>Completes the command name or the help topic. Repeated calls cycle through the matches.</summary>
    private void Complete(LineBuffer buffer)
    {
        if (_completions.Count == 0)
        {
            if (buffer.Text.Contains(' ', StringComparison.Ordinal) && !buffer.Text.StartsWith("help ", StringComparison.OrdinalIgnoreCase))
                return;
            _completions = reference.Complete(buffer.Text);
            _completionIndex = -1;
        }

        if (_completions.Count == 0)
            return;
        _completionIndex = (_completionIndex + 1) % _completions.Count;
        buffer.Replace(_completions[_completionIndex] + (_completions.Count == 1 ? " " : ""));
    }

    private void Draw(string prompt, LineBuffer buffer, bool withHint)
    {
        var width = Console.WindowWidth > 0 ? Math.Max(20, Console.WindowWidth - 1) : 80; // Some terminals report a width of 0.
        var columns = Math.Max(10, width - TextWidth.Of(prompt));
        var first = 0;
        var end = buffer.Cursor;
        while (TextWidth.Of(buffer.Text.AsSpan(first, buffer.Cursor - first)) >= columns)
            first++;
        while (end < buffer.Text.Length && TextWidth.Of(buffer.Text.AsSpan(first, end + 1 - first)) <= columns)
            end++;
        var shown = buffer.Text[first..end];
        var hint = withHint && hasColor && buffer.Cursor == buffer.Text.Length ? reference.Hint(buffer.Text) : "";
        hint = hint[..Math.Clamp(columns - TextWidth.Of(shown), 0, hint.Length)];

        var line = new StringBuilder("\r").Append(prompt).Append(shown);
        if (hint.Length > 0)
            line.Append("\u001b[2m").Append(hint).Append("\u001b[0m");
        var column = TextWidth.Of(prompt) + TextWidth.Of(buffer.Text.AsSpan(first, buffer.Cursor - first));
        line.Append("\u001b[K\r\u001b[").Append(column).Append('C');
        Console.Write(line);
    }
}
