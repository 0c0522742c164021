namespace AkkaKv.Hosting;

/// <summary>
/// Access to the string keys of database 0, which are the same keys that Redis clients see, at an embedded or a remote server. Reads and
/// writes are linearizable on every server, and a completed write is on the disks of a majority. Keys are encoded as UTF-8.
/// </summary>
/// <remarks>
/// Failures are reported as <see cref="KeyValueStoreException"/>, which states whether the operation may have taken effect. Calls made
/// while the server starts wait until it is ready. Extension methods add strings and JSON (<see cref="KeyValueStoreExtensions"/>),
/// counters, listings and batches (<see cref="CommandExtensions"/>), documents (<see cref="DocumentExtensions"/>), and locks
/// (<see cref="LockExtensions"/>).
/// </remarks>
public interface IKeyValueStore : ICommandExecutor
{
    /// <summary>The default for implementations that offer only the members below.</summary>
    /// <exception cref="NotSupportedException">Always.</exception>
    Task<CommandReply> ICommandExecutor.ExecuteAsync(
        string command, IReadOnlyList<CommandArgument> arguments, CancellationToken cancellation) =>
        throw new NotSupportedException($"{GetType()} does not implement {nameof(ICommandExecutor)}.{nameof(ExecuteAsync)}.");

    /// <summary>Returns the value of a key, or null if the key does not exist.</summary>
    Task<byte[]?> GetAsync(string key, CancellationToken cancellation = default);

    /// <summary>Sets the value of a key.</summary>
    /// <param name="expiresAfter">The time to live, at least one millisecond; null or infinite for no expiry.</param>
    Task PutAsync(string key, ReadOnlyMemory<byte> value, TimeSpan? expiresAfter = null, CancellationToken cancellation = default);

    /// <summary>Deletes a key of any type.</summary>
    /// <returns>False if the key did not exist.</returns>
    Task<bool> DeleteAsync(string key, CancellationToken cancellation = default);

    /// <summary>Atomically sets or deletes a key if it has the expected value.</summary>
    /// <param name="expected">The value that the key must have; null if the key must not exist.</param>
    /// <param name="value">The new value; null deletes the key.</param>
    /// <param name="expiresAfter">The time to live, at least one millisecond; null or infinite for no expiry.</param>
    /// <returns>False if the key had another value, in which case nothing changed.</returns>
    Task<bool> CompareAndSetAsync(
        string key, byte[]? expected, byte[]? value, TimeSpan? expiresAfter = null, CancellationToken cancellation = default);

    /// <summary>Sets the time to live of a key.</summary>
    /// <param name="after">
    /// <see cref="Timeout.InfiniteTimeSpan"/> removes the expiry. Any other time below one millisecond has passed, and deletes the key.
    /// </param>
    /// <returns>False if the key does not exist.</returns>
    Task<bool> ExpireAsync(string key, TimeSpan after, CancellationToken cancellation = default);

    /// <summary>
    /// Yields the current value of a key and then each new value, until cancelled. A slow consumer may skip intermediate values, but always
    /// receives the latest. Transient failures are retried.
    /// </summary>
    /// <exception cref="OperationCanceledException">The token was cancelled, or the application is stopping.</exception>
    IAsyncEnumerable<byte[]?> WatchAsync(string key, CancellationToken cancellation = default);
}
