namespace AkkaKv.Actors.Tests.Snapshots;

public sealed class SerialTaskQueueTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly SerialTaskQueue _queue = new();

    /// <summary>Snapshot chunks that are reported out of order would look lost.</summary>
    [Fact]
    public async Task Work_starts_only_after_the_previous_result_is_reported()
    {
        var reported = new TaskCompletionSource();
        var first = new TaskCompletionSource();
        var second = new TaskCompletionSource<bool>();
        _queue.Add(() => 1, async done =>
        {
            await done;
            first.SetResult();
            await reported.Task;
        });
        _queue.Add(() => reported.Task.IsCompleted, async done => second.SetResult(await done));

        await first.Task.WaitAsync(Timeout);
        Assert.False(second.Task.IsCompleted);
        reported.SetResult();
        Assert.True(await second.Task.WaitAsync(Timeout));
    }

    [Fact]
    public async Task Failed_work_does_not_block_the_queue()
    {
        var failure = new TaskCompletionSource<Exception?>();
        var next = new TaskCompletionSource<int>();
        _queue.Add<int>(() => throw new InvalidOperationException("gone"), async done =>
        {
            await done.ContinueWith(static _ => { }, TaskScheduler.Default);
            failure.SetResult(done.Exception?.InnerException);
        });
        _queue.Add(() => 2, async done => next.SetResult(await done));

        Assert.Equal("gone", (await failure.Task.WaitAsync(Timeout))?.Message);
        Assert.Equal(2, await next.Task.WaitAsync(Timeout));
    }
}
