namespace AkkaKv.Resp;

/// <summary>
/// The scripts of the library's lock (rule R32). They are ordinary scripts, so they run on every release and need no ACL rule of their own.
/// A server recognizes them only to exempt them from its memory limit. A lock's value has the format of <see cref="LockValue"/>.
/// </summary>
internal static class LockScripts
{
    /// <summary>
    /// Replies with the fencing token, or nil if another claim holds the lock. The keys are the lock and <see cref="TokenKeyOf"/>; the
    /// arguments are the claim and the duration in milliseconds. From feature level 6 the token is the script's TIME, which no two scripts
    /// share. Below that level TIME has whole milliseconds, and the second key orders the holders within one.
    /// </summary>
    public const string Acquire = """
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

    /// <summary>Takes the lock's value and its duration. Unlike SET with IFEQ, PEXPIRE is allowed while the memory is full.</summary>
    public const string Renew =
        "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('PEXPIRE', KEYS[1], ARGV[2]) end return 0";

    /// <summary>Takes the claim.</summary>
    public const string Release =
        "if string.match(redis.call('GET', KEYS[1]) or '', '^%d+ (.*)$') == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";

    /// <summary>Returns the key of a lock's last token. It is in the lock's hash slot, and all locks of that slot share it.</summary>
    public static string TokenKeyOf(ReadOnlySpan<byte> key) => $"akkakv:fencing-token:{{{HashSlot.TagFor(HashSlot.Of(key))}}}";
}
