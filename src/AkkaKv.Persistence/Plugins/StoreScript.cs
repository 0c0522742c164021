using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>A Lua script that is called by its hash, so that its source is not sent and logged with every write.</summary>
/// <param name="source">The script, which must be idempotent.</param>
/// <param name="isReadOnly">True for a script that need not go through the log.</param>
[SuppressMessage("Security", "CA5350", Justification = "The Redis protocol identifies a script by its SHA-1.")]
internal sealed class StoreScript(string source, bool isReadOnly = false)
{
    private readonly CommandArgument _source = CommandArgument.RepeatableScript(source);
    private readonly CommandArgument _hash =
        CommandArgument.RepeatableScript(Convert.ToHexStringLower(SHA1.HashData(Encoding.UTF8.GetBytes(source))));

    public async Task<CommandReply> RunAsync(
        ICommandExecutor store, IReadOnlyList<CommandArgument> keys, IEnumerable<CommandArgument> arguments, CancellationToken cancellation)
    {
        CommandArgument[] request = [_hash, keys.Count, .. keys, .. arguments];
        try
        {
            return await store.ExecuteAsync(isReadOnly ? "EVALSHA_RO" : "EVALSHA", request, cancellation).ConfigureAwait(false);
        }
        catch (KeyValueStoreException failure) when (failure.Message.StartsWith("NOSCRIPT", StringComparison.Ordinal))
        {
            return await store.ExecuteAsync(isReadOnly ? "EVAL_RO" : "EVAL", [_source, .. request[1..]], cancellation)
                .ConfigureAwait(false);
        }
    }
}
