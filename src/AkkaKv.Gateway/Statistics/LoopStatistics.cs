using System.Collections.Concurrent;
using AkkaKv.Core.Operations;

namespace AkkaKv.Gateway.Statistics;

/// <summary>The counters of one event loop. Each loop has its own, to avoid contention for cache lines; readers add them up.</summary>
internal sealed class LoopStatistics
{
    private readonly ConcurrentDictionary<CommandSpec, CommandStatistics> _commands = new();

    /// <summary>The number of commands processed. Only the loop's thread writes this and the following counters.</summary>
    public long Commands { get; set; }

    public long BytesReceived { get; set; }

    public long BytesSent { get; set; }

    /// <summary>The number of key lookups that found the key.</summary>
    public long Hits { get; set; }

    /// <summary>The number of key lookups that did not find the key.</summary>
    public long Misses { get; set; }

    public IEnumerable<KeyValuePair<CommandSpec, CommandStatistics>> ByCommand => _commands;

    /// <summary>Returns the statistics of a command. Callable from any thread.</summary>
    public CommandStatistics Of(CommandSpec command) =>
        _commands.TryGetValue(command, out var statistics) ? statistics : _commands.GetOrAdd(command, static _ => new CommandStatistics());
}
