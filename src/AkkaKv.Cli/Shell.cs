using System.Diagnostics;
using System.Globalization;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Cli;

/// <summary>Runs commands and prints their replies: a single command, lines from a pipe, or an interactive session.</summary>
internal sealed class Shell
{
    private readonly RedirectingConnection _connection;
    private readonly CliHost _host;
    private readonly OutputStyle _style;
    private readonly bool _hasColor;
    private readonly CommandReference _reference = new();
    private bool _showsTimings;

    public Shell(RedirectingConnection connection, CliHost host, OutputStyle style, bool hasColor)
    {
        _connection = connection;
        _host = host;
        _style = style;
        _hasColor = hasColor;
        _connection.OnFailover = text => _host.Error.WriteLine(Dim(text));
        if (host.IsInteractive)
            _connection.OnRedirect = _connection.OnFailover;
    }

    /// <summary>Runs one command, and returns the exit code for its reply.</summary>
    public int Execute(IReadOnlyList<ReadOnlyMemory<byte>> command)
    {
        try
        {
            if (Arg.Upper(command[0]) is "SUBSCRIBE" or "PSUBSCRIBE" or "SSUBSCRIBE" or "MONITOR")
                return Subscribe(command);

            var started = Stopwatch.GetTimestamp();
            var reply = _connection.Execute(command);
            var elapsed = Stopwatch.GetElapsedTime(started);
            Show(reply);
            if (_showsTimings)
                _host.Output.WriteLine(Dim(string.Create(CultureInfo.InvariantCulture, $"({elapsed.TotalMilliseconds:0.00} ms)")));
            return reply.IsError ? CliProgram.ErrorReply : CliProgram.Success;
        }
        catch (ServerLostException failure)
        {
            _host.Error.WriteLine(Red(failure.Message));
            return CliProgram.NoServer;
        }
    }

    /// <summary>
    /// Prints messages as they arrive. Ctrl-C returns to the prompt in an interactive session, and otherwise ends the program.
    /// </summary>
    private int Subscribe(IReadOnlyList<ReadOnlyMemory<byte>> command)
    {
        ConsoleCancelEventHandler stop = (_, e) =>
        {
            e.Cancel = true;
            _connection.StopSubscription();
        };
        var isRefused = false;
        if (_host.IsInteractive)
            Console.CancelKeyPress += stop;
        try
        {
            _connection.Subscribe(command, message =>
            {
                isRefused = message.IsError;
                Show(message);
            });
            return isRefused ? CliProgram.ErrorReply : CliProgram.Success;
        }
        finally
        {
            if (_host.IsInteractive)
                Console.CancelKeyPress -= stop;
        }
    }

    /// <summary>Runs one command per line until the input ends. Returns the highest exit code of any command.</summary>
    public int RunPiped()
    {
        var exitCode = CliProgram.Success;
        while (_host.Input.ReadLine() is { } line)
        {
            if (!TrySplit(line, out var command))
                exitCode = Math.Max(exitCode, CliProgram.ErrorReply);
            else if (command.Count > 0)
                exitCode = Math.Max(exitCode, Execute(command));
            if (exitCode == CliProgram.NoServer)
                break; // Later commands may depend on the one that failed.
        }

        return exitCode;
    }

    /// <summary>Runs an interactive session until the user exits.</summary>
    public int RunInteractive()
    {
        var history = new CommandHistory(_host.HistoryFile);
        var editor = new LineEditor(history, _reference, _hasColor);
        LoadCommandDocs();
        _host.Output.WriteLine(Dim("TAB completes, 'help' lists commands, ':time' shows timings, Ctrl-D exits."));
        while (editor.ReadLine(Prompt()) is { } line)
        {
            if (line.Length == 0)
                continue;

            history.Add(line);
            if (line is "exit" or "quit")
                break;
            if (!TryRunBuiltIn(line) && TrySplit(line, out var command) && command.Count > 0)
                Execute(command);
        }

        return CliProgram.Success;
    }

    /// <summary>
    /// Runs the line if it is a built-in command of the console, which is never sent to a server. Returns whether it was one.
    /// </summary>
    public bool TryRunBuiltIn(string line)
    {
        var tokens = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        switch (tokens.Length == 0 ? "" : tokens[0].ToLowerInvariant())
        {
            case ":time":
                _showsTimings = !_showsTimings;
                _host.Output.WriteLine(Dim(_showsTimings ? "Timings are shown." : "Timings are hidden."));
                return true;
            case ":server":
                _host.Output.WriteLine(Dim(_connection.Server is { } server ? $"Connected to {server}." : "Not connected."));
                return true;
            case "help" or "?":
                LoadCommandDocs();
                _host.Output.WriteLine(_reference.Help(tokens.Length > 1 ? string.Join(' ', tokens[1..]) : null));
                return true;
            case "clear" when tokens.Length == 1:
                _host.Output.Write("\u001b[H\u001b[2J");
                return true;
            default:
                return false;
        }
    }

    private string Prompt()
    {
        var database = _connection.Database == "0" ? "" : $"[{_connection.Database}]";
        return _connection.Server is { } server ? $"{server}{database}> " : "(not connected)> ";
    }

    private void LoadCommandDocs()
    {
        try
        {
            if (_reference.IsEmpty)
                _reference.Load(_connection.Execute(Arg.Command("COMMAND", "DOCS")));
        }
        catch (ServerLostException failure)
        {
            _host.Error.WriteLine(Red(failure.Message));
        }
    }

    private bool TrySplit(string line, out IReadOnlyList<ReadOnlyMemory<byte>> command)
    {
        var bytes = _host.InputEncoding.GetBytes(line);
        var output = new byte[bytes.Length];
        var splitter = new InlineSplitter(bytes, output);
        var tokens = new List<ReadOnlyMemory<byte>>();
        while (splitter.TryNext(out var start, out var length))
            tokens.Add(output.AsMemory(start, length));
        command = tokens;
        if (splitter.IsUnbalanced)
            _host.Error.WriteLine(Red("Unbalanced quotes, or no space after a closing quote. Not executed."));
        return !splitter.IsUnbalanced;
    }

    private void Show(RespValue reply)
    {
        if (_style == OutputStyle.Raw)
        {
            _host.WriteLine(ReplyPrinter.Raw(reply));
            return;
        }

        var text = ReplyPrinter.Format(reply, _style);
        _host.Output.WriteLine(reply.IsError && _style == OutputStyle.Human ? Red(text) : text);
        if (reply.IsError && _style == OutputStyle.Human && ReplyPrinter.Explain(reply.Text) is { } explanation)
            _host.Output.WriteLine(Dim(explanation));
    }

    private string Red(string text) => _hasColor ? $"\u001b[31m{text}\u001b[0m" : text;

    private string Dim(string text) => _hasColor ? $"\u001b[2m{text}\u001b[0m" : text;
}
