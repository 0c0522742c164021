using System.Text;
using static AkkaKv.Hosting.CommandArgument;

namespace AkkaKv.Hosting;

/// <summary>The value methods of <see cref="IKeyValueStore"/> as commands, for the embedded and the remote store.</summary>
/// <param name="execute">Executes a command whose first argument is its only key.</param>
internal sealed class ValueCommands(Func<string, ReadOnlyMemory<byte>[], CancellationToken, Task<CommandReply>> execute)
{
    public async Task<byte[]?> GetAsync(string key, CancellationToken cancellation) =>
        (await execute("get", [Utf8.GetBytes(key)], cancellation).ConfigureAwait(false)).AsBytes();

    public Task PutAsync(string key, ReadOnlyMemory<byte> value, TimeSpan? expiresAfter, CancellationToken cancellation) =>
        execute("set", [Utf8.GetBytes(key), value, .. Expiry(expiresAfter)], cancellation);

    public async Task<bool> DeleteAsync(string key, CancellationToken cancellation) =>
        (await execute("del", [Utf8.GetBytes(key)], cancellation).ConfigureAwait(false)).AsInt64() == 1;

    public async Task<bool> CompareAndSetAsync(
        string key, byte[]? expected, byte[]? value, TimeSpan? expiresAfter, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> name = Utf8.GetBytes(key);
        if (value is null && expected is null)
            return await GetAsync(key, cancellation).ConfigureAwait(false) is null;
        if (value is null)
            return (await execute("delifeq", [name, expected], cancellation).ConfigureAwait(false)).AsInt64() == 1;

        ReadOnlyMemory<byte>[] condition = expected is null ? ["NX"u8.ToArray()] : ["IFEQ"u8.ToArray(), expected];
        return !(await execute("set", [name, value, .. condition, .. Expiry(expiresAfter)], cancellation).ConfigureAwait(false)).IsNull;
    }

    public async Task<bool> ExpireAsync(string key, TimeSpan after, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> name = Utf8.GetBytes(key);
        if (after != Timeout.InfiniteTimeSpan)
            return (await execute("pexpire", [name, Milliseconds(after)], cancellation).ConfigureAwait(false)).AsInt64() == 1;

        // PERSIST replies 0 for a missing key and for one without expiry. PEXPIRETIME tells them apart, unless the key has changed again.
        while ((await execute("persist", [name], cancellation).ConfigureAwait(false)).AsInt64() == 0)
        {
            if ((await execute("pexpiretime", [name], cancellation).ConfigureAwait(false)).AsInt64() is < 0 and var state)
                return state == -1;
        }

        return true;
    }

    private static ReadOnlyMemory<byte>[] Expiry(TimeSpan? after) =>
        after is { } time && time != Timeout.InfiniteTimeSpan ? ["PX"u8.ToArray(), Milliseconds(time)] : [];

    private static byte[] Milliseconds(TimeSpan time) => Encoding.ASCII.GetBytes($"{(long)time.TotalMilliseconds}");
}
