using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.State;

namespace AkkaKv.Actors;

/// <summary>
/// Names a <see cref="RunningStep"/> that ends or blocks a server, and says how to do without it. Every server repeats that step at every
/// start, so no restart helps. The methods that write to a buffer allocate nothing.
/// </summary>
/// <param name="recoverOptions">The options with which <c>recover</c> reads this server's data.</param>
internal sealed class StepAdvice(IEnumerable<string> recoverOptions)
{
    private readonly byte[] _recover = Encoding.UTF8.GetBytes(string.Join(' ', ["akkakv recover", .. recoverOptions.Select(Quote)]));

    /// <summary>Writes the name that clients know for a step's command.</summary>
    public static void NameCommand(MessageBuffer text, in RunningStep step)
    {
        if (step.Command is ScriptEnvelope) text.Text("EVAL/FCALL"u8);
        else if (step.Command is Transaction) text.Text("MULTI/EXEC"u8);
        else foreach (var letter in step.Command!.Name) text.Letter((byte)(letter is >= 'a' and <= 'z' ? letter - 'a' + 'A' : letter));
    }

    /// <summary>Returns what is being done, such as "applying entry 5, at the command SET".</summary>
    public static string Describe(in RunningStep step)
    {
        var text = new MessageBuffer();
        if (step.Command is null) text.Text("indexing a document for the index "u8).Argument(step.Index);
        else NameCommand(text.Text("applying entry "u8).Number(step.Position.Index.Value).Text(", at the command "u8), step);
        return text.ToString();
    }

    /// <summary>Returns the command line that leaves out a step's command.</summary>
    public string SkipCommandFor(in RunningStep step) => WriteSkipCommand(new MessageBuffer(), step.Position).ToString();

    /// <summary>Returns the advice for an avoidable step that has ended the server.</summary>
    public string AfterFailure(in RunningStep step) => WriteAfterFailure(new MessageBuffer(), step).ToString();

    /// <inheritdoc cref="AfterFailure"/>
    public MessageBuffer WriteAfterFailure(MessageBuffer text, in RunningStep step) =>
        Write(text.Text("If it ends there at every start, "u8), step);

    /// <summary>Returns the problem of a server whose avoidable step has taken too long.</summary>
    public Blockage ForOverrun(in RunningStep step, TimeSpan duration) => new(
        $"it has been {Describe(step)}, for over {(long)duration.TotalSeconds} s, which is far beyond max-command-time",
        Write(new MessageBuffer().Text("A restart would begin that again. Unless you can wait, "u8), step).ToString());

    /// <summary>Quotes a word for a POSIX shell. The backslashes of a path on Windows need no quotes there.</summary>
    private static string Quote(string word) =>
        word.All(static letter => char.IsLetterOrDigit(letter) || "-_./:,@+".Contains(letter) || letter == Path.DirectorySeparatorChar)
            ? word
            : $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    private MessageBuffer Write(MessageBuffer text, in RunningStep step)
    {
        if (step.Command is null)
        {
            // Without a snapshot, a query in the replayed log would build the index again before it is dropped.
            text.Text("drop that index, which keeps its documents. Restart all servers with the setting indexing (AKKAKV_INDEXING) "u8)
                .Text("set to off, send one of them `FT.DROPINDEX "u8).Argument(step.Index).Text("`, and then each of them "u8)
                .Text("`BGREWRITEAOF`. When each has logged that the snapshot is written, restart them without that setting."u8);
        }
        else
        {
            text.Text("leave that command out, provided that no other server gets past it. Stop or kill all servers. Then, for only "u8)
                .Text("one of those that name this entry, run `"u8);
            WriteSkipCommand(text, step.Position).Text("`, which shows the command, asks, and says how to go on."u8);
        }

        return text.Text(" See docs/troubleshoot.md#a-command-stops-the-servers"u8);
    }

    private MessageBuffer WriteSkipCommand(MessageBuffer text, CommandPosition position) => text.Text(_recover).Text(" --skip "u8)
        .Number(position.Index.Value).Letter((byte)'.').Number(position.Number).Text(" --skip-retries"u8);
}
