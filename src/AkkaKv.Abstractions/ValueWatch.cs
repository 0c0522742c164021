using System.Runtime.CompilerServices;

namespace AkkaKv.Hosting;

/// <summary>The loop of <see cref="IKeyValueStore.WatchAsync"/>, for the embedded and the remote store.</summary>
internal static class ValueWatch
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <param name="read">Reads the value.</param>
    /// <param name="changed">Completes once the value may have changed since the last read began.</param>
    public static async IAsyncEnumerable<byte[]?> RunAsync(
        Func<CancellationToken, Task<byte[]?>> read, Func<CancellationToken, Task> changed,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        byte[]? last = null;
        for (var isFirst = true; ; isFirst = false)
        {
            var value = await ReadWithRetryAsync(read, cancellation).ConfigureAwait(false);
            if (isFirst || (value is null) != (last is null) || !value.AsSpan().SequenceEqual(last))
                yield return value;
            last = value;
            await changed(cancellation).ConfigureAwait(false);
        }
    }

    private static async Task<byte[]?> ReadWithRetryAsync(Func<CancellationToken, Task<byte[]?>> read, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await read(cancellation).ConfigureAwait(false);
            }
            catch (KeyValueStoreException e) when (e.IsTransient)
            {
                await Task.Delay(RetryDelay, cancellation).ConfigureAwait(false);
            }
        }
    }
}
