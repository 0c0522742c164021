using System.Diagnostics;
using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>Executes a plugin's commands. All of them are idempotent, so a command is also repeated if its outcome is uncertain.</summary>
/// <param name="resolve">Finds the store. It is called by the first command, so that its failure reaches the persistent actors.</param>
/// <param name="timeout">How long one command is repeated.</param>
internal sealed class PluginStore(Func<ICommandExecutor> resolve, TimeSpan timeout) : ICommandExecutor
{
    /// <summary>The share of the timeout for the first attempt. The rest is for another server, if this one is frozen or cut off.</summary>
    private const double FirstReplyWaitShare = 0.25;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    private readonly Lazy<ICommandExecutor> _store = new(resolve);

    /// <summary>The store without repetitions, for a command whose failure does no harm.</summary>
    public ICommandExecutor Direct => _store.Value;

    /// <exception cref="KeyValueStoreException">The store has refused the command. An earlier attempt may have taken effect.</exception>
    /// <exception cref="TimeoutException">No attempt has succeeded in time. The command may take effect nevertheless.</exception>
    public async Task<CommandReply> ExecuteAsync(
        string command, IReadOnlyList<CommandArgument> arguments, CancellationToken cancellation = default)
    {
        var (start, replyWait) = (Stopwatch.GetTimestamp(), timeout * FirstReplyWaitShare);
        Exception? lastFailure = null;
        for (var left = timeout; left > TimeSpan.Zero; left = timeout - Stopwatch.GetElapsedTime(start))
        {
            using var attempt = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            attempt.CancelAfter(replyWait < left ? replyWait : left);
            try
            {
                return await Direct.ExecuteAsync(command, arguments, attempt.Token).ConfigureAwait(false);
            }
            catch (KeyValueStoreException failure) when (failure.IsTransient || failure.IsUncertain)
            {
                lastFailure = failure;
            }
            catch (OperationCanceledException silence) when (attempt.IsCancellationRequested && !cancellation.IsCancellationRequested)
            {
                // The client attaches what it knows about the servers. The next attempt gets longer, in case the command is slow.
                lastFailure = silence.InnerException ?? lastFailure;
                replyWait *= 2;
            }

            await Task.Delay(RetryDelay, cancellation).ConfigureAwait(false);
        }

        throw new TimeoutException(
            $"The store did not confirm {command} within {timeout}: {lastFailure?.Message ?? "it did not reply"}", lastFailure);
    }
}
