using System.Collections.ObjectModel;

namespace AkkaKv.Hosting;

/// <summary>
/// Marks commands that an embedded server passes on to the shard of their key, instead of failing with MOVED. The mark is the type of the
/// argument list, so that it survives the executors that wrap the store, such as the lease's.
/// </summary>
internal sealed class AnyShardExecutor(ICommandExecutor store) : ICommandExecutor
{
    public static bool IsMarked(IReadOnlyList<CommandArgument> arguments) => arguments is MarkedArguments;

    public Task<CommandReply> ExecuteAsync(string command, IReadOnlyList<CommandArgument> arguments, CancellationToken cancellation) =>
        store.ExecuteAsync(command, new MarkedArguments([.. arguments]), cancellation);

    private sealed class MarkedArguments(CommandArgument[] arguments) : ReadOnlyCollection<CommandArgument>(arguments);
}
