using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Cli.Tests;

public sealed class EditorTests
{
    private const string Docs = "%2\r\n$3\r\nget\r\n%1\r\n$9\r\narguments\r\n*1\r\n%1\r\n$12\r\ndisplay_text\r\n$3\r\nkey\r\n"
        + "$6\r\ngetdel\r\n%1\r\n$9\r\narguments\r\n*1\r\n%1\r\n$12\r\ndisplay_text\r\n$3\r\nkey\r\n";

    private static CommandReference Reference()
    {
        new ReplyReader().Read(Encoding.UTF8.GetBytes(Docs), out var docs, out _);
        var reference = new CommandReference();
        reference.Load(docs!);
        return reference;
    }

    [Fact]
    public void Structured_arguments_are_shown_as_a_syntax_line()
    {
        string[] key = ["name", "key", "type", "key"];
        object[] arguments =
        [
            (object[])[.. key, "token", "FROM", "flags", (string[])["multiple"]],
            (object[])["type", "oneof", "flags", (string[])["optional"], "arguments",
                (object[])[(string[])["type", "pure-token", "token", "NX"], (string[])["name", "seconds", "token", "EX"]]],
            (object[])["type", "block", "token", "GET", "flags", (string[])["optional", "multiple", "multiple_token"], "arguments",
                (object[])[key, key]],
        ];
        var reply = Encode((object[])["x", (object[])["arguments", arguments]]);
        new ReplyReader().Read(Encoding.UTF8.GetBytes(reply), out var docs, out _);
        var reference = new CommandReference();
        reference.Load(docs!);
        Assert.Equal("FROM key [key ...] [NX|EX seconds] [GET key key ...]", reference.Hint("x "));

        static string Encode(object value) =>
            value is object[] items ? $"*{items.Length}\r\n{string.Concat(items.Select(Encode))}" : $"+{value}\r\n";
    }

    [Fact]
    public void Editing_commands_change_the_text_and_the_cursor()
    {
        var line = new LineBuffer([]);
        line.Insert("SET key value");
        line.DeleteWordBefore();
        Assert.Equal("SET key ", line.Text);
        line.MoveWordLeft();
        line.Insert("my");
        Assert.Equal("SET mykey ", line.Text);
        line.MoveToStart();
        line.DeleteAt();
        line.MoveWordRight();
        line.DeleteToEnd();
        Assert.Equal("ET", line.Text);
        line.MoveLeft();
        line.DeleteToStart();
        line.DeleteBefore();
        line.MoveToEnd();
        line.DeleteBefore();
        Assert.Equal("", line.Text);
        line.DeleteBefore();
        line.MoveRight();
        Assert.Equal(0, line.Cursor);
    }

    [Fact]
    public void Grapheme_clusters_are_edited_as_units_and_wide_characters_take_two_cells()
    {
        var line = new LineBuffer([]);
        line.Insert("a漢👩‍🚀e\u0301");
        Assert.Equal(1, TextWidth.Of("e\u0301"));
        Assert.Equal(3, TextWidth.Of("a漢"));
        line.DeleteBefore();
        line.DeleteBefore();
        Assert.Equal("a漢", line.Text);
        line.MoveLeft();
        line.DeleteAt();
        Assert.Equal("a", line.Text);
    }

    [Fact]
    public void History_navigation_restores_the_unfinished_line()
    {
        var line = new LineBuffer(["first", "second"]);
        line.Insert("draft");
        line.ShowOlder();
        line.ShowOlder();
        line.ShowOlder();
        Assert.Equal("first", line.Text);
        line.ShowNewer();
        Assert.Equal("second", line.Text);
        line.ShowNewer();
        line.ShowNewer();
        Assert.Equal("draft", line.Text);
    }

    [Fact]
    public void History_is_persisted_without_passwords()
    {
        var file = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        try
        {
            var history = new CommandHistory(file);
            history.Add("GET a");
            history.Add("GET a");
            history.Add("AUTH secret");
            history.Add("GET b");
            Assert.Equal(["GET a", "GET b"], new CommandHistory(file).Lines);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public void History_works_in_memory_when_its_file_is_not_writable()
    {
        var history = new CommandHistory(Path.Combine(typeof(EditorTests).Assembly.Location, "history")); // A file is no directory.
        history.Add("GET a");
        Assert.Equal(["GET a"], history.Lines);
    }

    [Fact]
    public void Tab_cycles_through_completions()
    {
        var editor = new LineEditor(new CommandHistory(null), Reference(), hasColor: false);
        var line = new LineBuffer([]);
        line.Insert("GE");
        var tab = new ConsoleKeyInfo('\t', ConsoleKey.Tab, false, false, false);
        editor.Apply(line, tab);
        Assert.Equal("GET", line.Text);
        editor.Apply(line, tab);
        Assert.Equal("GETDEL", line.Text);
        editor.Apply(line, tab);
        Assert.Equal("GET", line.Text);
        editor.Apply(line, new ConsoleKeyInfo('x', ConsoleKey.X, false, false, false));
        Assert.Equal("GETx", line.Text);
    }

    [Theory]
    [InlineData("get", " key")]
    [InlineData("GET ", "key")]
    [InlineData("GET a", "")]
    [InlineData("foo", "")]
    [InlineData("", "")]
    public void Hint_shows_the_remaining_arguments(string typed, string hint) => Assert.Equal(hint, Reference().Hint(typed));
}
