using AkkaKv.Resp;

namespace AkkaKv.Hosting;

/// <summary>
/// The commands of one claim to a lock. Each can be repeated after an unknown outcome. One that takes effect late can only delay the next
/// holder, by at most the lock's duration.
/// </summary>
internal sealed class LockCommands(ICommandExecutor store, string key, LockOptions options)
{
    private readonly string _claim = LockValue.ClaimOf(Guid.NewGuid(), options.Owner);

    public string Key => key;

    public LockOptions Options => options;

    private long Milliseconds => (long)options.Duration.TotalMilliseconds;

    private CommandArgument Routed => CommandArgument.KeyInAnyShard(key);

    /// <summary>Returns true if any claim holds a lock.</summary>
    public static async Task<bool> IsHeldAsync(ICommandExecutor store, string key, CancellationToken cancellation) =>
        (await store.ExecuteAsync("EXISTS", [CommandArgument.KeyInAnyShard(key)], cancellation).ConfigureAwait(false)).AsInt64() != 0;

    /// <summary>Returns the fencing token, or null if another claim holds the lock.</summary>
    public async Task<long?> AcquireAsync(CancellationToken cancellation)
    {
        var tokenKey = LockScripts.TokenKeyOf(CommandArgument.Utf8.GetBytes(key));
        var reply = await EvalAsync(LockScripts.Acquire, [2, Routed, tokenKey, _claim, Milliseconds], cancellation).ConfigureAwait(false);
        return reply.IsNull ? null : reply.AsInt64();
    }

    /// <summary>Returns false if the lock is no longer held under this token.</summary>
    public async Task<bool> RenewAsync(long token, CancellationToken cancellation)
    {
        var reply = await EvalAsync(LockScripts.Renew, [1, Routed, $"{token} {_claim}", Milliseconds], cancellation).ConfigureAwait(false);
        return reply.AsInt64() == 1;
    }

    public async Task ReleaseAsync(CancellationToken cancellation) =>
        await EvalAsync(LockScripts.Release, [1, Routed, _claim], cancellation).ConfigureAwait(false);

    /// <summary>Releases the lock if the store can be reached within its duration. Otherwise the lock expires.</summary>
    public async Task TryReleaseAsync()
    {
        using var timeout = new CancellationTokenSource(options.Duration);
        await ReleaseAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Task<CommandReply> EvalAsync(string script, CommandArgument[] arguments, CancellationToken cancellation) =>
        store.ExecuteAsync("EVAL", [CommandArgument.RepeatableScript(script), .. arguments], cancellation);
}
