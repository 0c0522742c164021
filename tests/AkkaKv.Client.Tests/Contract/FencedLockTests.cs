using AkkaKv.Hosting;

namespace AkkaKv.Client.Tests;

/// <summary>The lock, with a store whose calls fail on purpose.</summary>
[Collection(nameof(WithSharedStores))]
public sealed class FencedLockTests(SharedStores stores) : IDisposable
{
    private static readonly LockOptions Brief = new() { Duration = TimeSpan.FromSeconds(4), RenewalInterval = TimeSpan.FromSeconds(0.1) };
    private static readonly LockOptions Lasting = new() { Duration = TimeSpan.FromHours(1), RenewalInterval = TimeSpan.FromSeconds(0.01) };

    private readonly KeyValueStore _store = stores.Single;
    private readonly CancellationTokenSource _timeout = new(Wait.Timeout);

    public void Dispose() => _timeout.Dispose();

    [Fact]
    public async Task Holder_that_is_cut_off_learns_of_the_loss_before_its_successor_begins()
    {
        var link = new FaultyLink(_store);
        await using var first = await link.LockAsync("cut-off", Brief, _timeout.Token);
        await link.WaitForCallsAsync(42, _timeout.Token); // The renewals have outlasted the duration.
        Assert.Null(await _store.TryLockAsync("cut-off"));
        first.Lost.Register(static () => throw new InvalidOperationException("A callback that fails must not end the process."));

        link.Fault = (_, cancellation) => new TaskCompletionSource<CommandReply>().Task.WaitAsync(cancellation);
        await using var second = await _store.LockAsync("cut-off", cancellation: _timeout.Token);

        Assert.True(first.Lost.IsCancellationRequested);
        Assert.IsType<TimeoutException>(first.RenewalFailure);
        Assert.True(second.FencingToken > first.FencingToken);
        link.Fault = null;
        await first.ReleaseAsync();
        Assert.Null(await _store.TryLockAsync("cut-off"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Uncertain_acquisition_is_resolved(bool tookEffect)
    {
        var link = new FaultyLink(_store);
        link.Fault = async (execute, _) =>
        {
            link.Fault = null;
            await (tookEffect ? execute() : Task.CompletedTask);
            throw KeyValueStoreException.FromError("UNCERTAIN on purpose");
        };

        await using var held = await link.TryLockAsync("uncertain", Lasting with { Owner = "test" });

        Assert.Matches($"^{held!.FencingToken} akkakv-lock:[0-9a-f]+ test$", await _store.GetStringAsync("uncertain"));
    }

    [Fact]
    public async Task Acquisition_that_stays_uncertain_throws_and_frees_the_lock()
    {
        var link = new FaultyLink(_store) { Fault = LoseReplyAsync };

        Assert.True((await Assert.ThrowsAsync<KeyValueStoreException>(() => link.TryLockAsync("abandoned", Lasting))).IsUncertain);

        await using var next = await _store.LockAsync("abandoned", cancellation: _timeout.Token);
        Assert.True(next.IsHeld);
    }

    [Fact]
    public async Task Lock_is_acquired_while_the_memory_is_full_and_outlasts_uncertain_renewals()
    {
        var link = new FaultyLink(_store);
        await _store.PutStringAsync("filler", "data");
        await using var full = await FullMemory.BeginAsync([_store]);
        await using var held = await link.LockAsync("renewed", Lasting);

        link.Fault = LoseReplyAsync;
        await link.WaitForCallsAsync(3, _timeout.Token);
        Assert.NotNull(held.RenewalFailure);
        link.Fault = null;
        await link.WaitForCallsAsync(3, _timeout.Token);

        Assert.Equal((true, null), (held.IsHeld, held.RenewalFailure));
    }

    private static async Task<CommandReply> LoseReplyAsync(Func<Task<CommandReply>> execute, CancellationToken cancellation)
    {
        await execute();
        throw KeyValueStoreException.FromError("UNCERTAIN on purpose");
    }

    /// <summary>Passes commands to the store, or to a fault that decides whether they reach it.</summary>
    private sealed class FaultyLink(ICommandExecutor store) : ICommandExecutor
    {
        private int _calls;

        public Func<Func<Task<CommandReply>>, CancellationToken, Task<CommandReply>>? Fault { get; set; }

        public Task<CommandReply> ExecuteAsync(string command, IReadOnlyList<CommandArgument> arguments, CancellationToken cancellation)
        {
            Interlocked.Increment(ref _calls);
            return Fault is { } fault ? fault(Execute, cancellation) : Execute();

            Task<CommandReply> Execute() => store.ExecuteAsync(command, arguments, cancellation);
        }

        public async Task WaitForCallsAsync(int count, CancellationToken cancellation)
        {
            for (var end = Volatile.Read(ref _calls) + count; Volatile.Read(ref _calls) < end;)
                await Task.Delay(5, cancellation);
        }
    }
}
