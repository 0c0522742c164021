using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tracking;

/// <summary>
/// The tracking table for client-side caching. A key is tracked when a client reads it, invalidated once when it changes, and then
/// untracked until it is read again. As in Redis, all databases share one namespace.
/// </summary>
/// <remarks>
/// No change is missed, because a processor tracks a key before it reads the key from this server's state, to which the log applies every
/// change. A change that the reply does not show is applied after the read, so the <see cref="ChangeFeed"/> finds the key tracked and the
/// client is notified. The invalidation for an earlier change may untrack the key between those two steps. The client still receives that
/// invalidation, after the reply, because messages are sent only between commands; it then discards the value that it just read. A
/// spurious invalidation costs only another read. With REDIRECT the invalidation may overtake the reply; Redis's documentation tells
/// clients how to handle that.
/// </remarks>
internal sealed class TrackedKeys(ClientRegistry clients, Channels channels, ICanTell publisher) : ChangeRelay(channels.Memory, publisher)
{
    /// <summary>Redis's tracking-table-max-keys. Beyond this limit an unchanged key is invalidated and removed.</summary>
    public const int KeysMax = 1_000_000;

    /// <summary>The memory limit of the table, which matters when keys are long.</summary>
    private const long BytesMax = 128 * 1024 * 1024;

    /// <summary>The maximum number of keys evicted for one new key, which may be much longer than they are.</summary>
    private const int EvictionsMax = 16;

    /// <summary>The maximum number of keys that one sweep evicts, which takes some milliseconds.</summary>
    private const int SweptKeysMax = 32 * 1024;

    /// <summary>The table is charged in steps of this size, so that most tracked reads do not change the shared account.</summary>
    private const int ChargeStepBytes = 16 * 1024;

    /// <summary>The marker for an invalidation of all keys.</summary>
    private static readonly byte[][] AllKeys = [];

    /// <summary>The RESP3 message that invalidates all keys. It is only for copying, not for a queue.</summary>
    public static readonly ClientMessage AllKeysPush = Invalidation(AllKeys, isPush: true);

    private readonly SubscriberTable<Tracker> _keys = new();
    private readonly SubscriberTable<Tracker> _prefixes = new();
    private readonly TableCharge _charge = new(channels.Memory, BytesMax);
    private IEnumerator<SubscriberSet<Tracker>>? _evictionCursor;
    private int _trackers;

    /// <summary>The number of clients with tracking enabled.</summary>
    public int Trackers => Volatile.Read(ref _trackers);

    public int Keys => _keys.Names;

    /// <summary>The number of cached copies: each key counts once per client that tracks it.</summary>
    public int Copies => _keys.Members;

    public int Prefixes => _prefixes.Names;

    public override bool IsListening => Trackers > 0;

    public void Begin(Tracker tracker)
    {
        Interlocked.Increment(ref _trackers);
        foreach (var prefix in tracker.Prefixes)
            _prefixes.Join(prefix, tracker);
    }

    /// <summary>Stops tracking for a client. Its entries are removed when their keys next change, or no client tracks any.</summary>
    public void End(Tracker tracker)
    {
        foreach (var prefix in tracker.Prefixes)
        {
            if (_prefixes.Find(prefix) is { } subscribers)
                _prefixes.Leave(subscribers, tracker);
        }

        Interlocked.Decrement(ref _trackers);
    }

    /// <summary>Tracks the keys of a command. Must be called before the read. Scripts report their own reads.</summary>
    public void Track(Tracker tracker, Operation operation, RequestArguments arguments)
    {
        if (!operation.Is(CommandFlags.ReadOnly) || operation is ScriptOperation || !operation.Accepts(arguments.Count))
            return;
        var last = operation.Keys.LastIn(arguments);
        for (var i = operation.Keys.FirstIn(arguments); i > 0 && i <= last; i += operation.Keys.Step)
        {
            if (_keys.Find(arguments[i])?.Has(tracker) == true)
                continue;
            _keys.Join(arguments[i], tracker);
            for (var evictions = 0; evictions < EvictionsMax && IsOverfull(); evictions++)
                EvictOne();
        }
    }

    /// <summary>Evicts keys if the table's limit has fallen, or no client tracks keys any longer.</summary>
    public void Sweep()
    {
        for (var evictions = 0; evictions < SweptKeysMax && (IsOverfull() || (Trackers == 0 && Keys > 0)); evictions++)
            EvictOne();
    }

    /// <summary>Selects one event per change. The new, overwritten and type-changed events always accompany another event.</summary>
    public override bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent) =>
        (keyEvent.Kind & (KeyEvents.New | KeyEvents.Overwritten | KeyEvents.TypeChanged)) == 0
        && (_prefixes.Names > 0 || _keys.Find(key) is not null);

    protected override void Publish(KeyChange[] changes)
    {
        foreach (var change in changes)
        {
            if (change.Key is null)
            {
                PublishGap();
                return;
            }

            if (change.Origin is not null && _keys.Find(change.Key)?.Members is { } all
                && Array.Exists(all, tracker => tracker.IsOwn(change)))
            {
                InvalidateOthers(change, all);
            }
            else if (Untrack(change.Key) is { } members)
            {
                SendInvalidation(members, [change.Key], change.Origin);
            }
        }

        if (_prefixes.Names > 0)
            InvalidatePrefixes(changes);
    }

    /// <summary>Invalidates all keys of all clients.</summary>
    protected override void PublishGap()
    {
        foreach (var subscribers in _keys.All)
            Untrack(subscribers.Name);
        foreach (var client in clients.All)
        {
            if (client.Tracker is { } tracker)
                InvalidateAll(tracker);
        }
    }

    /// <summary>Invalidates all keys of one client. Callable from any thread.</summary>
    public void InvalidateAll(Tracker tracker) => SendInvalidation([tracker], AllKeys, null);

    /// <summary>Sends the BCAST invalidations. Consecutive changes by one client form one message.</summary>
    private void InvalidatePrefixes(KeyChange[] changes)
    {
        var keys = new List<byte[]>();
        foreach (var prefix in _prefixes.All)
        {
            var i = 0;
            while (i < changes.Length)
            {
                keys.Clear();
                var origin = changes[i].Origin;
                for (; i < changes.Length && changes[i].Origin == origin; i++)
                {
                    var key = changes[i].Key!;
                    if (key.AsSpan().StartsWith(prefix.Name) && (keys.Count == 0 || keys[^1] != key))
                        keys.Add(key);
                }

                if (keys.Count > 0)
                    SendInvalidation(prefix.Members, [.. keys], origin);
            }
        }
    }

    /// <summary>Invalidates a key for all clients but the NOLOOP client that changed it, whose copy stays valid and tracked.</summary>
    private void InvalidateOthers(in KeyChange change, Tracker[] members)
    {
        foreach (var tracker in members)
        {
            if (!tracker.IsOwn(change) && _keys.Find(change.Key) is { } subscribers)
                _keys.Leave(subscribers, tracker);
        }

        SendInvalidation(members, [change.Key!], change.Origin);
    }

    private void SendInvalidation(Tracker[] trackers, byte[][] keys, IClientReplySink? origin)
    {
        ClientMessage? push = null;
        ClientMessage? message = null;
        foreach (var tracker in trackers)
        {
            var client = tracker.Client;
            if (client is null || (tracker.SkipsOwn && client.IsOrigin(origin)))
                continue;
            if (keys != AllKeys && !tracker.MayLearnOf(keys))
            {
                // A client that has stopped tracking meanwhile needs no message. Any other must discard its cache.
                tracker.Client?.Drop("it tracks keys for which its user no longer has permission");
                continue;
            }

            if (tracker.Redirect != 0)
                client = clients.Find(tracker.Redirect);
            if (client is null)
                NotifyBrokenRedirect(tracker);
            else if (client.IsResp3)
                channels.Send([client], push ??= Invalidation(keys, isPush: true));
            else if (tracker.Redirect != 0 && client.Subscriptions?.Contains(ChannelKind.Channel, Channel) == true)
                channels.Send([client], message ??= Invalidation(keys, isPush: false));
        }
    }

    /// <summary>The channel on which RESP2 clients receive invalidations.</summary>
    private static ReadOnlySpan<byte> Channel => "__redis__:invalidate"u8;

    private static ClientMessage Invalidation(byte[][] keys, bool isPush)
    {
        using var writer = new ReplyWriter { IsResp3 = isPush };
        writer.Push(isPush ? 2 : 3);
        writer.Bulk(isPush ? "invalidate" : "message");
        if (!isPush)
            writer.Bulk(Channel);
        if (keys == AllKeys)
            writer.Null();
        else
            writer.Array(keys.Length);
        foreach (var key in keys)
            writer.Bulk(key);
        return new ClientMessage(writer) { IsInvalidation = true };
    }

    private void NotifyBrokenRedirect(Tracker tracker)
    {
        if (tracker.IsRedirectBroken || tracker.Client is not { IsResp3: true } client)
            return;
        tracker.IsRedirectBroken = true;
        using var writer = new ReplyWriter { IsResp3 = true };
        writer.Push(2);
        writer.Bulk("tracking-redir-broken");
        writer.Integer(tracker.Redirect);
        channels.Send([client], new ClientMessage(writer) { IsInvalidation = true });
    }

    /// <summary>Stops tracking a key.</summary>
    /// <returns>The clients that tracked it; null if there were none.</returns>
    private Tracker[]? Untrack(ReadOnlySpan<byte> key) => _keys.Take(key)?.Members;

    /// <summary>Updates the table's charge, and returns true if keys must be evicted.</summary>
    private bool IsOverfull()
    {
        _charge.Set(_keys.Bytes / ChargeStepBytes * ChargeStepBytes);
        return _keys.Names > KeysMax || (_charge.Bytes > 0 && !_charge.HasRoomFor(0));
    }

    /// <summary>Invalidates an arbitrary key to free space in the table. Callable from any thread.</summary>
    private void EvictOne()
    {
        byte[] key;
        lock (_prefixes)
        {
            _evictionCursor ??= _keys.All.GetEnumerator();
            if (!_evictionCursor.MoveNext())
            {
                _evictionCursor = null;
                return;
            }

            key = _evictionCursor.Current.Name;
        }

        if (Untrack(key) is { } members)
            SendInvalidation(members, [key], null);
    }
}
