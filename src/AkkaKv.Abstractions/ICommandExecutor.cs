namespace AkkaKv.Hosting;

/// <summary>Executes Redis commands. Counters, listings, batches and locks need nothing else.</summary>
public interface ICommandExecutor
{
    /// <summary>Executes one command on database 0, for example <c>ExecuteAsync("HSET", ["user:1", "age", 36])</c>.</summary>
    /// <remarks>
    /// Concurrent calls are independent, so commands that change the state of a connection are refused: AUTH, HELLO, RESET, QUIT, SELECT,
    /// MULTI, EXEC, DISCARD, WATCH, UNWATCH, MONITOR, the six that subscribe and unsubscribe, and CLIENT REPLY, TRACKING, CACHING, SETNAME,
    /// SETINFO, NO-EVICT and NO-TOUCH.
    /// </remarks>
    /// <param name="command">The command name. A subcommand is the first argument.</param>
    /// <param name="arguments">The arguments.</param>
    /// <param name="cancellation">Stops the wait for the reply. The command may take effect nevertheless.</param>
    /// <exception cref="KeyValueStoreException">The reply is an error, or the outcome is unknown.</exception>
    Task<CommandReply> ExecuteAsync(string command, IReadOnlyList<CommandArgument> arguments, CancellationToken cancellation = default);
}
