using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>
/// The scripts of a journal. Sequence numbers stay strings in them, because Lua's numbers are doubles. A list of tags is a string of
/// positions in KEYS.
/// </summary>
internal static class JournalScripts
{
    /// <summary>The version of the stored layout.</summary>
    public const string Format = "1";

    /// <summary>Reads the head of the persistence id ARGV[1]. KEYS begins with the state, its events and the index of all events.</summary>
    private const string Preamble = $$"""
        local field = 'id:' .. ARGV[1]
        local state = redis.call('HMGET', KEYS[1], 'format', 'offset', field)
        if state[1] and state[1] ~= '{{Format}}' then return {'format', state[1]} end
        local highest, largest, token = string.match(state[3] or '0 0 -', '^(%d+) (%d+) (.*)$')
        largest = tonumber(largest)
        if not state[1] and redis.call('EXISTS', KEYS[3]) == 1 then return {'missing', KEYS[1]} end
        if (largest > 0) ~= (redis.call('EXISTS', KEYS[2]) == 1) then return {'missing', KEYS[largest > 0 and 2 or 1]} end

        """;

    /// <summary>Returns the highest sequence number and the size of the largest event.</summary>
    public static readonly StoreScript ReadHead = new(Preamble + "return {'ok', highest, largest}", isReadOnly: true);

    /// <summary>
    /// KEYS continues with the persistence ids and the tags. ARGV continues with the token of the write, the highest sequence number before
    /// and after it, and the sequence number, the data and the tags of each event.
    /// </summary>
    /// <remarks>
    /// A script is not rolled back after an error, so none may follow the first change. XLEN fails for a key of another type. Full memory
    /// or disks refuse the first change, the sizes are those of valid arguments, and the store does roll back a script that is too costly.
    /// </remarks>
    public static readonly StoreScript Append = new(Preamble + $$"""
        if token == ARGV[2] then return {'ok'} end
        if highest ~= ARGV[3] then return {'conflict', highest} end
        for i = 2, #KEYS do redis.call('XLEN', KEYS[i]) end
        local offset = state[2] or '0'
        for i = 5, #ARGV, 3 do
          local number, size = ARGV[i], #ARGV[i + 1]
          offset = string.format('%d', offset + 1)
          redis.call('XADD', KEYS[2], number, 'o', offset, 'e', ARGV[i + 1])
          redis.call('XADD', KEYS[3], offset, 'p', ARGV[1], 's', number, 'n', size)
          for tag in string.gmatch(ARGV[i + 2], '%d+') do
            redis.call('XADD', KEYS[tonumber(tag)], offset, 'p', ARGV[1], 's', number, 'n', size)
          end
          if largest == 0 then redis.call('XADD', KEYS[4], offset, 'p', ARGV[1]) end
          if size > largest then largest = size end
        end
        redis.call('HSET', KEYS[1], 'format', '{{Format}}', 'offset', offset, field, ARGV[4] .. ' ' .. largest .. ' ' .. ARGV[2])
        return {'ok'}
        """);

    /// <summary>
    /// KEYS has the events, the index of all events and the tags. ARGV has the lowest sequence number that remains, and the offset and the
    /// tags of each deleted event. The script adds nothing, so it works in a full store.
    /// </summary>
    public static readonly StoreScript Delete = new("""
        for i = 2, #ARGV, 2 do
          redis.call('XDEL', KEYS[2], ARGV[i])
          for tag in string.gmatch(ARGV[i + 1], '%d+') do redis.call('XDEL', KEYS[tonumber(tag)], ARGV[i]) end
        end
        for i = 3, #KEYS do
          if redis.call('XLEN', KEYS[i]) == 0 then redis.call('DEL', KEYS[i]) end
        end
        return redis.call('XTRIM', KEYS[1], 'MINID', ARGV[1])
        """);

    /// <summary>Returns the items of the reply to a script that begins with <see cref="Preamble"/>.</summary>
    /// <exception cref="InvalidDataException">The journal has another format, or has lost a key.</exception>
    public static IReadOnlyList<CommandReply> ItemsOf(CommandReply reply, JournalKeys keys)
    {
        var items = reply.AsList();
        return items[0].AsString() switch
        {
            "format" => throw UnknownFormat(keys, items[1]),
            "missing" => throw MissingKey(keys, items[1].ToString()),
            _ => items,
        };
    }

    public static InvalidDataException UnknownFormat(JournalKeys keys, CommandReply format) =>
        new($"The journal '{keys.Name}' has format {format}, but this release knows only format {Format}. Upgrade AkkaKv.Persistence.");

    public static InvalidDataException MissingKey(JournalKeys keys, string key) =>
        new($"The journal '{keys.Name}' is damaged: the key '{key}' was deleted or evicted. Restore it from a backup.");
}
