using System.Runtime.CompilerServices;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Hosting;

/// <summary>Counters, listings and batches.</summary>
public static class CommandExtensions
{
    /// <summary>The number of keys that one SCAN examines. It bounds the memory of a listing.</summary>
    private const int ScanCount = 4096;

    /// <summary>The most values that one MGET reads. The number is halved when the server has no memory for them.</summary>
    private const int ValuesPerReadMax = 64;

    /// <summary>The bytes of a prefix that the server matches. Escaped, they fit into its longest pattern of 1024 bytes.</summary>
    private const int MatchedBytesMax = 500;

    /// <summary>Atomically adds to the decimal integer in a key. A missing key counts as 0.</summary>
    /// <returns>The new value.</returns>
    /// <exception cref="KeyValueStoreException">The value is not a 64-bit integer, or the sum would overflow.</exception>
    public static async Task<long> IncrementAsync(
        this ICommandExecutor store, string key, long amount = 1, CancellationToken cancellation = default) =>
        (await store.ExecuteAsync("INCRBY", [key, amount], cancellation).ConfigureAwait(false)).AsInt64();

    /// <summary>Yields the keys of all types that begin with a prefix, which is taken literally, in no particular order.</summary>
    /// <remarks>
    /// The keys are read in pages. A key that exists throughout is yielded once; one that is added or deleted meanwhile may be yielded or
    /// not. The time grows with the number of all keys in the store. The remote client lists all shards, and fails with a transient error
    /// if a slot moves of which it has yielded only a part.
    /// </remarks>
    public static async IAsyncEnumerable<string> ListKeysAsync(
        this ICommandExecutor store, string prefix, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await foreach (var page in ScanAsync(store, prefix, cancellation).ConfigureAwait(false))
        {
            foreach (var key in page)
                yield return Encoding.UTF8.GetString(key);
        }
    }

    /// <summary>Yields the string keys that begin with a prefix, with their values. Keys of other types are skipped.</summary>
    /// <inheritdoc cref="ListKeysAsync" path="/remarks"/>
    public static async IAsyncEnumerable<KeyValuePair<string, byte[]>> ListAsync(
        this ICommandExecutor store, string prefix, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var valuesPerRead = ValuesPerReadMax;
        await foreach (var page in ScanAsync(store, prefix, cancellation).ConfigureAwait(false))
        {
            for (var unread = page.ToArray().AsMemory(); !unread.IsEmpty;)
            {
                var keys = unread[..Math.Min(valuesPerRead, unread.Length)].ToArray();
                IEnumerable<(byte[] Key, CommandReply Value)> pairs;
                try
                {
                    pairs = await ReadAsync(store, keys, cancellation).ConfigureAwait(false);
                }
                catch (KeyValueStoreException failure) when (keys.Length > 1 && ErrorReplies.PrefixOf(failure.Message) is "OOM" or "ERR")
                {
                    valuesPerRead = keys.Length / 2;
                    continue;
                }

                unread = unread[keys.Length..];
                foreach (var (key, value) in pairs)
                {
                    if (value.AsBytes() is { } bytes)
                        yield return new(Encoding.UTF8.GetString(key), bytes);
                }
            }
        }
    }

    /// <summary>Atomically checks the conditions of a batch and, if all of them hold, makes its changes.</summary>
    /// <returns>False if a condition did not hold, in which case nothing changed.</returns>
    public static async Task<bool> CommitAsync(
        this ICommandExecutor store, KeyValueBatch batch, CancellationToken cancellation = default) =>
        (await store.ExecuteAsync("EVAL", batch.ToEvalArguments(), cancellation).ConfigureAwait(false)).AsInt64() == 1;

    private static async IAsyncEnumerable<IEnumerable<byte[]>> ScanAsync(
        ICommandExecutor store, string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var start = CommandArgument.Utf8.GetBytes(prefix);
        byte[] pattern = [.. start.Take(MatchedBytesMax).SelectMany(EscapeGlob), (byte)'*'];
        byte[] cursor = [(byte)'0'];
        do
        {
            CommandArgument[] arguments = [CommandArgument.CursorInAnyShard(cursor), "MATCH", pattern, "COUNT", ScanCount];
            var page = await store.ExecuteAsync("SCAN", arguments, cancellation).ConfigureAwait(false);
            cursor = page.AsList()[0].AsBytes()!;
            yield return page.AsList()[1].AsList().Select(static key => key.AsBytes()!).Where(key => key.AsSpan().StartsWith(start));
        }
        while (cursor is not [(byte)'0']);
    }

    /// <summary>Reads keys with one MGET, or with one for each hash slot if the store requires that.</summary>
    private static async Task<IEnumerable<(byte[] Key, CommandReply Value)>> ReadAsync(
        ICommandExecutor store, byte[][] keys, CancellationToken cancellation)
    {
        try
        {
            return await ReadTogetherAsync(keys).ConfigureAwait(false);
        }
        catch (KeyValueStoreException failure) when (ErrorReplies.PrefixOf(failure.Message) == "CROSSSLOT")
        {
            var slots = await Task.WhenAll(keys.GroupBy(static key => HashSlot.Of(key)).Select(ReadTogetherAsync)).ConfigureAwait(false);
            return slots.SelectMany(static pairs => pairs);
        }

        async Task<IEnumerable<(byte[] Key, CommandReply Value)>> ReadTogetherAsync(IEnumerable<byte[]> group) =>
            group.Zip((await store.ExecuteAsync("MGET", [.. group], cancellation).ConfigureAwait(false)).AsList());
    }

    private static byte[] EscapeGlob(byte character) => @"*?[]\"u8.Contains(character) ? [(byte)'\\', character] : [character];
}
