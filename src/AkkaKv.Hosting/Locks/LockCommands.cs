using AkkaKv.Core.Sharding;

namespace AkkaKv.Hosting;

/// <summary>
/// The commands of one claim to a lock. The lock's value is the fencing token, a space and the claim's unique id. Each command can be
/// repeated after an unknown outcome. One that takes effect late can only delay the next holder, by at most the lock's duration.
/// </summary>
internal sealed class LockCommands(ICommandExecutor store, string key, LockOptions options)
{
    /// <summary>The last fencing token. All locks share it, so that a lock leaves no key behind.</summary>
    /// <summary>
    /// Log timestamps never decrease, so the last token is needed only to order the holders of one millisecond, and its key may expire.
    /// </summary>
    private const string AcquireScript = """
        local value = redis.call('GET', KEYS[1])
        if value then
          local token, claim = string.match(value, '^(%d+) (.*)$')
          if claim ~= ARGV[1] then return false end
          redis.call('PEXPIRE', KEYS[1], ARGV[2])
          return token
        end
        local time = redis.call('TIME')
        local token = string.format('%.0f', math.max(time[1] * 1000000 + time[2], (redis.call('GET', KEYS[2]) or 0) + 1))
        redis.call('SET', KEYS[2], token, 'PX', 60000)
        redis.call('SET', KEYS[1], token .. ' ' .. ARGV[1], 'PX', ARGV[2])
        return token
        """;

    /// <summary>Unlike SET with IFEQ, PEXPIRE is allowed while the memory is full.</summary>
    private const string RenewScript =
        "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('PEXPIRE', KEYS[1], ARGV[2]) end return 0";

    private const string ReleaseScript =
        "if string.match(redis.call('GET', KEYS[1]) or '', '^%d+ (.*)$') == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";

    private readonly string _claim = $"{Guid.NewGuid():N} {options.Owner}";

    public string Key => key;

    public LockOptions Options => options;

    /// <summary>The key of the last token. It is in the lock's hash slot, so that the two are always in the same shard.</summary>
    private string TokenKey => $"akkakv:fencing-token:{{{HashSlot.TagFor(HashSlot.Of(KeyValueStore.Utf8.GetBytes(key)))}}}";

    private long Milliseconds => (long)options.Duration.TotalMilliseconds;

    /// <summary>Returns the fencing token, or null if another claim holds the lock.</summary>
    public async Task<long?> AcquireAsync(CancellationToken cancellation)
    {
        var reply = await EvalAsync([AcquireScript, 2, key, TokenKey, _claim, Milliseconds], cancellation).ConfigureAwait(false);
        return reply.IsNull ? null : reply.AsInt64();
    }

    /// <summary>Returns false if the lock is no longer held under this token.</summary>
    public async Task<bool> RenewAsync(long token, CancellationToken cancellation) =>
        (await EvalAsync([RenewScript, 1, key, $"{token} {_claim}", Milliseconds], cancellation).ConfigureAwait(false)).AsInt64() == 1;

    public async Task ReleaseAsync(CancellationToken cancellation) =>
        await EvalAsync([ReleaseScript, 1, key, _claim], cancellation).ConfigureAwait(false);

    /// <summary>Releases the lock if the store can be reached within its duration. Otherwise the lock expires.</summary>
    public async Task TryReleaseAsync()
    {
        using var timeout = new CancellationTokenSource(options.Duration);
        await ReleaseAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Task<CommandReply> EvalAsync(CommandArgument[] arguments, CancellationToken cancellation) =>
        store.ExecuteAsync("EVAL", arguments, cancellation);
}
