using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Hosting;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands.Recovery;

/// <summary>Finds the commands of <c>--skip</c> during a replay, and shows them. Each must be found, or the replay fails.</summary>
/// <param name="skipsRetries">The option <c>--skip-retries</c>.</param>
internal sealed class SkipList(IReadOnlyList<SkipTarget> targets, bool skipsRetries, TextWriter output)
{
    /// <summary>The most commands of an entry, or retries, that a message names.</summary>
    private const int ListedMax = 10;

    private readonly List<CommandPosition> _skipped = [];
    private readonly List<CommandPosition> _retries = [];
    private SkippedCommands? _commands;
    private Entry? _entry;

    public bool IsEmpty => targets.Count == 0;

    public bool Names(CommandPosition position) => targets.Any(target => target.Names(position));

    /// <summary>Begins a replay, or begins it again.</summary>
    /// <exception cref="ConfigurationProblemException">The state is past a command.</exception>
    public void Begin(KeyValueState state)
    {
        _skipped.Clear();
        _retries.Clear();
        state.Skipped = _commands = IsEmpty ? null : new SkippedCommands(skipsRetries, OnSkipped);
        foreach (var target in targets.Where(target => target.Entry <= state.AppliedIndex))
            throw Refuse(target, $"this server is past that entry, because its snapshot ends with entry {state.AppliedIndex}");
    }

    /// <summary>Prepares the next entry.</summary>
    /// <exception cref="ConfigurationProblemException">A value does not name exactly one command of the entry.</exception>
    public void BeforeEntry(Entry entry)
    {
        if (IsEmpty) return;
        _entry = entry;
        foreach (var target in targets.Where(target => target.Entry == entry.Index))
        {
            var all = SkippedCommands.ListCandidates(entry, new OperationReader());
            if (all.FindAll(one => target.Names(one.Position)) is not [var only]) throw Refuse(target, Describe(all));
            _commands!.Add(only.Position);
        }
    }

    /// <summary>Ends the replay.</summary>
    /// <exception cref="ConfigurationProblemException">The replay has not met a command.</exception>
    public void End(KeyValueState state)
    {
        foreach (var target in targets.Where(target => !_skipped.Exists(target.Names)))
        {
            throw Refuse(target, target.Entry > state.AppliedIndex
                ? $"this server's log ends with entry {state.AppliedIndex}. Try another server"
                : "that command does not run in its entry, because it is a second copy or was put off until a later entry");
        }
    }

    /// <summary>Says what has been left out, and what follows from that.</summary>
    public void Report(LogIndex last)
    {
        foreach (var position in _skipped)
        {
            output.WriteLine(
                $"- Command {SkipTarget.Of(position)} will be left out. The rest of its entry will take effect, and so will the "
                + $"later entries, of which there are {last - position.Index:N0}.");
        }

        if (_retries.Count > 0)
            output.WriteLine($"- Its retries will be left out too: {Join(_retries.ConvertAll(static one => $"{SkipTarget.Of(one)}"))}.");
        output.WriteLine(
            $"- Unless a server has got past entry {_skipped[0].Index}, no client has had a reply from there on, and no acknowledged write "
            + "is lost. Otherwise the later commands may now have other results than their clients have seen.");
    }

    private static ConfigurationProblemException Refuse(SkipTarget target, string reason) =>
        new($"--skip {target}: {reason}. Nothing was changed.");

    private static string Describe(List<(CommandPosition Position, Operation Command)> all) => all.Count == 0
        ? "that entry has no command of a client"
        : $"name one of that entry's commands: {Join(all.ConvertAll(static one => Label(one.Position, one.Command)))}. "
            + "Without --skip, recover names the one at which its replay fails";

    private static string Label(CommandPosition position, Operation command) =>
        $"{SkipTarget.Of(position)} ({CommandText.NameOf(command)})";

    private static string Join(List<string> items) =>
        string.Join(", ", items.Take(ListedMax)) + (items.Count > ListedMax ? $" and {items.Count - ListedMax:N0} more" : "");

    private void OnSkipped(CommandPosition position, in OperationFrame command, bool isRetry)
    {
        (isRetry ? _retries : _skipped).Add(position);
        if (isRetry) return;
        var entry = PointInTimeBackup.Describe(position.Index, _entry!.Timestamp);
        output.WriteLine($"Leaving out command {position.Number} of {entry}:\n  {CommandText.Of(command)}");
    }
}
