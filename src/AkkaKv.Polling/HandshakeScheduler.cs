namespace AkkaKv.Polling;

/// <summary>
/// Does the arithmetic of handshakes on the thread pool: it takes up to a few milliseconds, which a loop does not have. Only so many are at
/// it at once, in the order in which they came: a flood of strangers leaves the other processors to those who are served.
/// </summary>
/// <param name="concurrencyMax">How many.</param>
public sealed class HandshakeScheduler(int concurrencyMax) : IThreadPoolWorkItem
{
    private readonly Queue<IThreadPoolWorkItem> _steps = new();
    private int _running;

    /// <summary>One that leaves half of this machine's processors to others.</summary>
    public static HandshakeScheduler ForThisMachine() => new(Math.Max(1, Environment.ProcessorCount / 2));

    internal void Schedule(IThreadPoolWorkItem step)
    {
        lock (_steps)
        {
            _steps.Enqueue(step);
            if (_running == concurrencyMax)
                return;
            _running++;
        }

        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute()
    {
        while (true)
        {
            IThreadPoolWorkItem? step;
            lock (_steps)
            {
                if (!_steps.TryDequeue(out step))
                {
                    _running--;
                    return;
                }
            }

            step.Execute();
        }
    }
}
