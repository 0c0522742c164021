using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.State;

namespace AkkaKv.Gateway.Transactions;

/// <summary>The keys that one client watches (rule R21).</summary>
internal sealed class WatchList(IReplicaView view, AbsentKeyMonitor absentKeys)
{
    /// <summary>The bytes that a watched key counts for, in addition to its length.</summary>
    public const int OverheadBytes = 64;

    /// <summary>The memory of a watched key beyond its <see cref="OverheadBytes"/>, which are part of the limit of a transaction.</summary>
    private const int ObjectBytes = 48;

    /// <summary>The memory of an absent key's entry in the <see cref="AbsentKeyMonitor"/>, apart from its copy of the name.</summary>
    private const int RegistrationBytes = 176;

    private readonly List<WatchedKey> _keys = [];
    private long _registeredBytes;

    public int Count => _keys.Count;

    public long Bytes { get; private set; }

    public long MemoryBytes => Bytes + ((long)Count * ObjectBytes) + _registeredBytes;

    /// <summary>Returns the most by which a WATCH command raises <see cref="MemoryBytes"/>.</summary>
    public static long MemoryBytesOf(int keys, int requestBytes) =>
        ((long)keys * (OverheadBytes + ObjectBytes + RegistrationBytes)) + (2L * requestBytes);

    /// <summary>True if this server already knows that EXEC must abort.</summary>
    public bool IsViolated => _keys.Exists(key => ConditionOf(key) == WatchCondition.Violated);

    /// <summary>Watches a key as of some instant during this call.</summary>
    /// <param name="name">The key; it is copied.</param>
    /// <param name="database">The key's database.</param>
    /// <param name="state">The state, when called on the replica's thread; null to read under the lease.</param>
    /// <returns>False if the read must go to the replica. The caller then truncates the list.</returns>
    public bool TryAdd(ReadOnlySpan<byte> name, int database, KeyValueState? state)
    {
        var features = view.State.Features;
        var key = new WatchedKey(name.ToArray(), database) { LastWrite = view.State.LastWriteTo(name) };
        _keys.Add(key);
        Bytes += name.Length + OverheadBytes;
        if (!TryRead(key, features, state))
            return false;
        if (key.Seen.Version != Transaction.Absent || !features.HasRemovalHistory)
            return true;

        // The key may have been created before it was registered, so it is read again.
        absentKeys.Add(key);
        _registeredBytes += RegistrationBytes + name.Length;
        if (!TryRead(key, features, state))
            return false;
        if (key.Seen.Version != Transaction.Absent)
            Unregister(key);
        return true;
    }

    /// <summary>Stops watching all keys but the first <paramref name="count"/>.</summary>
    public void Truncate(int count)
    {
        for (var i = count; i < _keys.Count; i++)
        {
            Unregister(_keys[i]);
            Bytes -= _keys[i].Key.Length + OverheadBytes;
        }

        _keys.RemoveRange(count, _keys.Count - count);
        if (count < _keys.Capacity / 4)
            _keys.TrimExcess();
    }

    /// <summary>Writes the keys and their conditions, after <see cref="Transaction.Begin"/>.</summary>
    public void WriteTo(OperationWriter writer)
    {
        foreach (var key in _keys)
            Transaction.Watch(writer, key.Key, ConditionOf(key), key.Database);
    }

    private void Unregister(WatchedKey key)
    {
        _registeredBytes -= key.Registration is null ? 0 : RegistrationBytes + key.Key.Length;
        absentKeys.Remove(key);
    }

    private bool TryRead(WatchedKey key, Features features, KeyValueState? state)
    {
        if (state is null)
        {
            return view.Reads.TryBorrow(
                key.Key, item => key.Seen = WatchCondition.Of(item, view.State.AppliedIndex, features), new RecordItem(), key.Database);
        }

        key.Seen = WatchCondition.Of(state.Peek(key.Key, key.Database, ItemAccess.View), state.AppliedIndex, features);
        return true;
    }

    private WatchCondition ConditionOf(WatchedKey key)
    {
        if (key.Registration is not null)
            return absentKeys.ConditionOf(key);

        // Below level 3 the replicas compare versions only, so any entry that might have written an absent key counts as a change.
        var mayHaveExisted = key.Seen.Version == Transaction.Absent && view.State.LastWriteTo(key.Key) != key.LastWrite;
        return mayHaveExisted ? WatchCondition.Violated : key.Seen;
    }
}
