using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Work that has been handed to another thread. If it cannot read a cold value, it stops halfway.</summary>
internal sealed class RunningWork(ILargeWork work) : ILargeWork
{
    public ILargeWork Work => work;

    /// <summary>Why the work has stopped halfway; otherwise null.</summary>
    public ColdValueException? Failure { get; private set; }

    public void Execute()
    {
        try
        {
            work.Execute();
        }
        catch (ColdValueException failure)
        {
            Failure = failure;
        }
    }

    public void Complete(IResultSink sink)
    {
        if (Failure is null) work.Complete(sink);
    }
}
