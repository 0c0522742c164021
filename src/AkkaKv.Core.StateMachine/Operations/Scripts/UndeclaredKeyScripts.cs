namespace AkkaKv.Core.Operations.Scripts;

/// <summary>
/// A server's lossy cache of scripts that have written undeclared keys, which saves them the first attempt. A miss costs one retry, and a
/// false hit makes reads wait unnecessarily. Thread-safe.
/// </summary>
internal sealed class UndeclaredKeyScripts
{
    private const int BucketCount = 4096;

    private readonly long[] _scripts = new long[BucketCount];

    /// <param name="script">The argument that identifies the script: its source, SHA-1 or function name.</param>
    public void Add(ReadOnlySpan<byte> script)
    {
        var hash = HashOf(script);
        Volatile.Write(ref _scripts[BucketOf(hash)], hash);
    }

    public bool Contains(ReadOnlySpan<byte> script)
    {
        var hash = HashOf(script);
        return Volatile.Read(ref _scripts[BucketOf(hash)]) == hash;
    }

    private static long HashOf(ReadOnlySpan<byte> script) => (long)System.IO.Hashing.XxHash3.HashToUInt64(script) | 1;

    private static int BucketOf(long hash) => (int)((ulong)hash % BucketCount);
}
