namespace AkkaKv.Persistence;

/// <summary>
/// Runs the operations of each persistence id on the thread pool, one at a time and in the order of the calls. An actor that restarts
/// thus recovers only after its previous incarnation's write has ended.
/// </summary>
internal sealed class PersistenceIdQueue
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Task> _lastOperations = [];

    public Task RunAsync(string persistenceId, Func<Task> operation) => RunAsync(persistenceId, async () =>
    {
        await operation().ConfigureAwait(false);
        return true;
    });

    public async Task<T> RunAsync<T>(string persistenceId, Func<Task<T>> operation)
    {
        Task<T> result;
        lock (_lock)
        {
            result = RunAfterAsync(_lastOperations.GetValueOrDefault(persistenceId, Task.CompletedTask), operation);
            _lastOperations[persistenceId] = result;
        }

        try
        {
            return await result.ConfigureAwait(false);
        }
        finally
        {
            lock (_lock)
            {
                if (_lastOperations.GetValueOrDefault(persistenceId) == result)
                    _lastOperations.Remove(persistenceId);
            }
        }
    }

    private static async Task<T> RunAfterAsync<T>(Task previous, Func<Task<T>> operation)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        return await operation().ConfigureAwait(false);
    }
}
