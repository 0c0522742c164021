using AkkaKv.Core.State;

namespace AkkaKv.Core;

/// <summary>The part of the state that a read depends on.</summary>
internal enum ReadScope : byte
{
    /// <summary>One key.</summary>
    Key = 1,

    /// <summary>Several keys or all of them, at one instant: MGET, DBSIZE, KEYS, SCAN.</summary>
    WholeStore,

    /// <summary>The ACL users (rule R36).</summary>
    Users,
}

/// <summary>
/// A read that <see cref="ILocalReads"/> could not serve immediately. It waits for a commit or for a read index from the leader.
/// </summary>
/// <param name="scope">The part of the state that the read depends on.</param>
/// <param name="key">The key, if the scope is one key. The memory must not change until the sink is called.</param>
/// <param name="sink">Receives the result.</param>
internal sealed class ClientRead(ReadScope scope, ReadOnlyMemory<byte> key, IClientReadSink sink)
{
    public ReadScope Scope { get; } = scope;

    public ReadOnlyMemory<byte> Key { get; } = key;

    public IClientReadSink Sink { get; } = sink;

    /// <summary>True if the read is refused after the length of a lease, instead of the request timeout.</summary>
    public bool IsBrief { get; init; }

    /// <summary>
    /// The leader's read index (rule R8). The replica sets it if it has asked the leader. A second read for the same command may bring it
    /// along, which saves that round trip.
    /// </summary>
    public LogIndex? ReadIndex { get; set; }
}

/// <summary>Receives the result of a read. Exactly one method is called, once, and it must not throw.</summary>
internal interface IClientReadSink
{
    /// <summary>True if a script waits for this read before it is submitted, so that SCRIPT KILL may refuse the read.</summary>
    bool PrecedesScript => false;

    /// <summary>
    /// Called on the replica's thread when reading <paramref name="state"/> is linearizable. The method must quickly collect what it needs
    /// and leave the remaining work to another thread.
    /// </summary>
    void OnReadable(KeyValueState state);

    /// <summary>Called if the read was not served. Reads have no effect, so the client may always retry.</summary>
    void OnRefused(ReplyStatus status);
}
