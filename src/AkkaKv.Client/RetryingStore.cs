using AkkaKv.Hosting;

namespace AkkaKv.Client;

/// <summary>
/// Repeats an idempotent command until the store replies or the caller cancels. The split brain resolver downs its own side after one
/// failed acquisition, and a persistent actor stops after one failed write, so a failover of the store must not surface as a failure.
/// </summary>
/// <param name="terminated">Ends all calls, so that an actor system that has terminated no longer renews its leases.</param>
internal sealed class RetryingStore(ICommandExecutor store, Task terminated) : ICommandExecutor
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    /// <exception cref="OperationCanceledException">The caller has cancelled. The inner exception is the last failure, if any.</exception>
    public async Task<CommandReply> ExecuteAsync(string command, IReadOnlyList<CommandArgument> arguments, CancellationToken cancellation)
    {
        KeyValueStoreException? lastFailure = null;
        while (!terminated.IsCompleted)
        {
            try
            {
                if (lastFailure is not null)
                    await Task.Delay(RetryDelay, cancellation).ConfigureAwait(false);
                var reply = store.ExecuteAsync(command, arguments, cancellation);
                if (await Task.WhenAny(reply, terminated).ConfigureAwait(false) == reply)
                    return await reply.ConfigureAwait(false);
            }
            catch (KeyValueStoreException failure) when (failure.IsTransient || failure.IsUncertain)
            {
                lastFailure = failure;
            }
            catch (OperationCanceledException) when (lastFailure is not null)
            {
                throw new OperationCanceledException(lastFailure.Message, lastFailure, cancellation);
            }
        }

        throw new KeyValueStoreException("ERR the actor system is terminating");
    }
}
