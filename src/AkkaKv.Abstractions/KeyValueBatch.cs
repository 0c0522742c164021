namespace AkkaKv.Hosting;

/// <summary>
/// Conditions and changes that <see cref="CommandExtensions.CommitAsync"/> executes atomically. All conditions are checked first, and the
/// changes are then made in the order in which they were added. A value is a string, a number or bytes.
/// </summary>
/// <remarks>A batch can be committed more than once. It is not thread-safe while it is being built.</remarks>
public sealed class KeyValueBatch
{
    /// <summary>
    /// Each step has one key and three arguments: its kind, a value and a time to live. A script is not rolled back after an error, so
    /// no change may fail once another has been made: all accept keys of any type, sizes and times are validated beforehand, and a probe,
    /// which is a SET without effect, fails first if the memory or the disks are full.
    /// </summary>
    private const string Script = """
        for i, key in ipairs(KEYS) do
          local step, value, ttl = ARGV[3 * i - 2], ARGV[3 * i - 1], ARGV[3 * i]
          if step == 'equals' then if redis.pcall('GET', key) ~= value then return 0 end
          elseif step == 'exists' then if redis.call('EXISTS', key) ~= tonumber(value) then return 0 end
          elseif step == 'probe' then redis.call('SET', key, '', redis.call('EXISTS', key) == 1 and 'NX' or 'XX')
          elseif step == 'delete' then redis.call('DEL', key)
          elseif step == 'expire' and ttl == '' then redis.call('PERSIST', key)
          elseif step == 'expire' then redis.call('PEXPIRE', key, ttl)
          elseif ttl == '' then redis.call('SET', key, value)
          else redis.call('SET', key, value, 'PX', ttl) end
        end
        return 1
        """;

    private readonly List<BatchStep> _conditions = [];
    private readonly List<BatchStep> _changes = [];
    private bool _hasPut;

    /// <summary>Requires that a key exists, with any type.</summary>
    public KeyValueBatch IfExists(string key) => Add(_conditions, new(key, "exists", 1));

    /// <summary>Requires that a key does not exist.</summary>
    public KeyValueBatch IfAbsent(string key) => Add(_conditions, new(key, "exists", 0));

    /// <summary>Requires that a key is a string with this value.</summary>
    public KeyValueBatch IfEquals(string key, CommandArgument value) => Add(_conditions, new(key, "equals", value));

    /// <summary>Sets the value of a key.</summary>
    /// <param name="expiresAfter">The time to live, at least one millisecond; null or infinite for no expiry.</param>
    public KeyValueBatch Put(string key, CommandArgument value, TimeSpan? expiresAfter = null)
    {
        var timeToLive = expiresAfter is { } time ? Milliseconds(time, nameof(expiresAfter)) : default;
        if (!_hasPut)
            _changes.Insert(0, new(key, "probe"));
        _hasPut = true;
        return Add(_changes, new(key, "put", value, timeToLive));
    }

    /// <summary>Deletes a key of any type, if it exists.</summary>
    public KeyValueBatch Delete(string key) => Add(_changes, new(key, "delete"));

    /// <summary>Sets the time to live of a key, if it exists.</summary>
    /// <param name="after">At least one millisecond; <see cref="Timeout.InfiniteTimeSpan"/> removes the expiry.</param>
    public KeyValueBatch Expire(string key, TimeSpan after) =>
        Add(_changes, new(key, "expire", TimeToLive: Milliseconds(after, nameof(after))));

    internal CommandArgument[] ToEvalArguments()
    {
        BatchStep[] steps = [.. _conditions, .. _changes];
        return
        [
            Script, steps.Length, .. steps.Select(static step => step.Key),
            .. steps.SelectMany(static step => new[] { step.Kind, step.Value, step.TimeToLive }),
        ];
    }

    /// <summary>Returns an empty argument for no expiry. The store accepts even the longest time span.</summary>
    private static CommandArgument Milliseconds(TimeSpan time, string parameter)
    {
        if (time == Timeout.InfiniteTimeSpan)
            return default;
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.FromMilliseconds(1), parameter);
        return (long)time.TotalMilliseconds;
    }

    private KeyValueBatch Add(List<BatchStep> steps, BatchStep step)
    {
        steps.Add(step);
        return this;
    }

    private readonly record struct BatchStep(
        CommandArgument Key, CommandArgument Kind, CommandArgument Value = default, CommandArgument TimeToLive = default);
}
