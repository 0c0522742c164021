using Akka.Event;
using AkkaKv.Actors;
using AkkaKv.Core.State;
using AkkaKv.Storage;

namespace AkkaKv.Hosting;

/// <summary>Tells the operator of a server what its <see cref="StepWatchdog"/> finds, in the log and in the status.</summary>
internal static class StepReporter
{
    /// <summary>Returns the advice for a server. Unless its servers have changed, its data does not record its address.</summary>
    public static StepAdvice AdviceFor(KeyValueStoreOptions options)
    {
        string[] server = options.Source.File is { } file
            ? ["--config", file]
            : ["--server", $"{options.ServerId}", .. RosterAddress.ToOptions(options.Self)];
        return new StepAdvice(["--data", Path.GetFullPath(options.DataDirectory), .. server]);
    }

    /// <summary>Watches the replica until the result is disposed.</summary>
    public static IDisposable Start(KeyValueStore store, IFileSystem files, ILoggingAdapter log)
    {
        var (view, advice) = (store.View, store.View.OutOfMemory.Advice);
        view.Blockage = null;
        var watchdog = new StepWatchdog(files, () => view.ReplicaState, store.Options.MaxCommandTime, OnOverrun);
        if (watchdog.Interrupted is { IsAvoidable: true } last)
            log.Warning("This server ended while it was {0}, and tries again. {1}", StepAdvice.Describe(last), advice.AfterFailure(last));
        watchdog.Start();
        return watchdog;

        void OnOverrun(RunningStep step, TimeSpan duration)
        {
            var blockage = view.Blockage = step.IsAvoidable ? advice.ForOverrun(step, duration) : null;
            if (blockage is null) log.Info("This server applies entries again, after {0:F0} s", duration.TotalSeconds);
            else log.Error("This server applies no writes: {0}. {1}", blockage.Cause, blockage.Advice);
        }
    }
}
