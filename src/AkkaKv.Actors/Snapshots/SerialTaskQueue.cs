namespace AkkaKv.Actors;

/// <summary>Runs work items on the thread pool one at a time, in order. Adding is not thread-safe.</summary>
internal sealed class SerialTaskQueue
{
    private Task _last = Task.CompletedTask;

    /// <summary>Completes after the items that have been queued so far, and fails if the last one does.</summary>
    public Task WhenIdle => _last;

    /// <summary>Queues a work item.</summary>
    /// <param name="work">The work to run.</param>
    /// <param name="report">Delivers the result. The next item waits for the returned task, so that results arrive in order.</param>
    public void Add<T>(Func<T> work, Func<Task<T>, Task> report) =>
        _last = report(_last.ContinueWith(
            _ => work(), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default));

    /// <summary>Queues a work item whose outcome nobody needs.</summary>
    public void Add(Action work) =>
        _last = _last.ContinueWith(_ => work(), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
}
