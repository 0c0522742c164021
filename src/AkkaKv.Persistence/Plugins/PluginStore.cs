using AkkaKv.Client;
using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>The store of a plugin. All its commands are idempotent, so each is repeated until it has a reply or its time is up.</summary>
/// <param name="resolve">Finds the store. It is called by the first command, so that its failure reaches the persistent actors.</param>
/// <param name="terminated">Ends all commands.</param>
internal sealed class PluginStore(Func<ICommandExecutor> resolve, TimeSpan timeout, Task terminated) : ICommandExecutor
{
    private readonly Lazy<ICommandExecutor> _store = new(resolve);

    /// <summary>The store without repetitions, for a command whose failure does no harm.</summary>
    public ICommandExecutor Direct => _store.Value;

    /// <exception cref="KeyValueStoreException">The store has refused the command. An earlier attempt may have taken effect.</exception>
    /// <exception cref="TimeoutException">No attempt has succeeded in time. The command may take effect nevertheless.</exception>
    public async Task<CommandReply> ExecuteAsync(
        string command, IReadOnlyList<CommandArgument> arguments, CancellationToken cancellation = default)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(timeout);
        try
        {
            return await new RetryingStore(Direct, terminated).ExecuteAsync(command, arguments, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException late) when (!cancellation.IsCancellationRequested)
        {
            throw new TimeoutException(
                $"The store did not confirm {command} within {timeout}: {late.InnerException?.Message ?? "it did not reply"}",
                late.InnerException);
        }
    }
}
