using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Hosting;
using AkkaKv.Storage;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands.Recovery;

/// <summary>
/// Runs the <see cref="OfflineReplay"/> of a recovery without the commands of <c>--skip</c>. If another command ends or blocks the replay,
/// it gives the command line that leaves that one out too.
/// </summary>
/// <param name="advice">Has the options of this recovery.</param>
internal sealed class ReplaySupervisor(SkipList skips, StepAdvice advice, TextWriter output)
{
    /// <summary>Null unless a replay is running. The message of a failure may need its memory.</summary>
    private volatile OfflineReplay? _replay;

    /// <summary>The command that has thrown, unless the data itself does not fit.</summary>
    private RunningStep _failed;

    public bool HasCommandFailed => _failed is { Command: not null, IsAvoidable: true };

    /// <summary>Watches a replay. The caller must hold the directory's lock.</summary>
    public SurvivingData Watch(IFileSystem files, Func<SurvivingData> replay)
    {
        var watchdog = new StepWatchdog(files, () => _replay?.State, new KeyValueStoreOptions { Servers = [] }.MaxCommandTime, OnOverrun);
        if (watchdog.Interrupted is { Command: not null } last && !skips.Names(last.Position))
        {
            output.WriteLine(
                $"The last process in this directory ended while it was {StepAdvice.Describe(last)}. If this one ends there too, run "
                + $"`{advice.SkipCommandFor(last)}`.");
        }

        watchdog.Start();
        try
        {
            return replay();
        }
        finally
        {
            watchdog.Dispose();
            _replay = null;
        }
    }

    public void Begin(KeyValueState state, OfflineValues values)
    {
        _replay = new OfflineReplay(state, values, output);
        skips.Begin(state);
    }

    public void Apply(Entry entry)
    {
        var replay = _replay!;
        skips.BeforeEntry(entry);
        try
        {
            replay.Apply(entry);
        }
        catch (Exception failure) when (failure is not (ColdValueException or IOException))
        {
            var lacksHeap = failure is OutOfMemoryException && OutOfMemoryReport.FindLargerHeap(replay.State, OfflineReplay.HeapBytes) > 0;
            _failed = lacksHeap ? default : replay.State.Running;
            throw;
        }
    }

    /// <summary>Follows the last entry.</summary>
    public void End()
    {
        // Salvage passes over a directory without data.
        if (_replay!.State.AppliedIndex > LogIndex.Zero) skips.End(_replay.State);
    }

    /// <summary>Returns the message for the failure, if <see cref="HasCommandFailed"/>.</summary>
    public string Explain(Exception failure) =>
        $"{(failure is OutOfMemoryException ? "The heap ran out, although the data fits," : $"{failure}\nThe replay failed")} while "
        + $"{StepAdvice.Describe(_failed)}. Nothing was changed. To leave that command out, run `{advice.SkipCommandFor(_failed)}`.";

    private void OnOverrun(RunningStep step, TimeSpan duration)
    {
        if (step.Command is null) return;
        output.WriteLine(
            $"The replay has been {StepAdvice.Describe(step)}, for over {(long)duration.TotalSeconds} s. Nothing has been changed. Unless "
            + $"you can wait, interrupt it and run `{advice.SkipCommandFor(step)}`.");
    }
}
