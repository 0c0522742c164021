using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Work on a state with cold values. If one cannot be read, the work stops halfway, and the state must be given up.</summary>
internal sealed class ColdWork(ILargeWork work) : ILargeWork
{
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
