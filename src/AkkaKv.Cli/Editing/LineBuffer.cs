using System.Globalization;

namespace AkkaKv.Cli;

/// <summary>The line being edited: its text, the cursor and the position in the history. Independent of any terminal.</summary>
internal sealed class LineBuffer(IReadOnlyList<string> history)
{
    private int _historyIndex = history.Count;
    private string _draft = "";

    public string Text { get; private set; } = "";

    /// <summary>The cursor's offset, from 0 to the length of the text.</summary>
    public int Cursor { get; private set; }

    public void Insert(string text)
    {
        Text = Text.Insert(Cursor, text);
        Cursor += text.Length;
    }

    public void Replace(string text)
    {
        Text = text;
        Cursor = text.Length;
    }

    public void DeleteBefore()
    {
        var end = Cursor;
        MoveLeft();
        Text = Text.Remove(Cursor, end - Cursor);
    }

    public void DeleteAt()
    {
        Text = Text.Remove(Cursor, StringInfo.GetNextTextElementLength(Text, Cursor));
    }

    public void DeleteWordBefore()
    {
        var start = WordStart();
        Text = Text.Remove(start, Cursor - start);
        Cursor = start;
    }

    public void DeleteToEnd() => Text = Text[..Cursor];

    public void DeleteToStart()
    {
        Text = Text[Cursor..];
        Cursor = 0;
    }

    /// <summary>Moves the cursor left by one grapheme cluster, which may consist of several characters.</summary>
    public void MoveLeft()
    {
        var start = 0;
        for (var next = 0; next < Cursor; next += StringInfo.GetNextTextElementLength(Text, next))
            start = next;
        Cursor = start;
    }

    public void MoveRight() => Cursor += StringInfo.GetNextTextElementLength(Text, Cursor);

    public void MoveToStart() => Cursor = 0;

    public void MoveToEnd() => Cursor = Text.Length;

    public void MoveWordLeft() => Cursor = WordStart();

    public void MoveWordRight()
    {
        while (Cursor < Text.Length && Text[Cursor] == ' ')
            Cursor++;
        while (Cursor < Text.Length && Text[Cursor] != ' ')
            Cursor++;
    }

    /// <summary>Shows the previous history line. The unfinished line is saved, and <see cref="ShowNewer"/> returns to it.</summary>
    public void ShowOlder()
    {
        if (_historyIndex == 0)
            return;
        if (_historyIndex == history.Count)
            _draft = Text;
        Replace(history[--_historyIndex]);
    }

    public void ShowNewer()
    {
        if (_historyIndex == history.Count)
            return;
        _historyIndex++;
        Replace(_historyIndex == history.Count ? _draft : history[_historyIndex]);
    }

    private int WordStart()
    {
        var start = Cursor;
        while (start > 0 && Text[start - 1] == ' ')
            start--;
        while (start > 0 && Text[start - 1] != ' ')
            start--;
        return start;
    }
}
