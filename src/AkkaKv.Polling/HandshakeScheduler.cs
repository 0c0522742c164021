namespace AkkaKv.Polling;

/// <summary>
/// Runs TLS handshake steps on the thread pool, because each can take several milliseconds and would stall an event loop. Steps run in FIFO
/// order with limited concurrency, so a flood of new connections cannot starve established clients of CPU.
/// </summary>
/// <param name="concurrencyMax">The maximum number of steps that run at once.</param>
internal sealed class HandshakeScheduler(int concurrencyMax) : IThreadPoolWorkItem
{
    private readonly Queue<IThreadPoolWorkItem> _steps = new();
    private int _running;

    /// <summary>Creates a scheduler that uses at most half of this machine's CPUs.</summary>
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
