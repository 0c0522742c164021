using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// The messages that wait to be sent to one client. Invalidations go before all others, so that a backlog never keeps a cached value alive;
/// otherwise the order is kept. Any thread may add; only the client's connection takes.
/// </summary>
internal sealed class MessageQueue(Channels channels)
{
    /// <summary>The most slots that an empty queue retains, so that a busy subscriber's queue need not grow again for each burst.</summary>
    private const int RetainedSlotsMax = 1024;

    /// <summary>The most slots that an empty queue retains while memory is short.</summary>
    private const int ShortSlotsMax = 16;

    private readonly Queue<ClientMessage> _messages = new();
    private readonly Queue<ClientMessage> _invalidations = new();
    private WaitingConnections? _waiting;

    /// <summary>The wire bytes of all invalidations so far: those added, those taken, and those that the socket has accepted.</summary>
    private long _added;
    private long _taken;
    private long _sent;
    private long _wireBytes;
    private bool _isClosed;

    /// <summary>The charged slots of both queues. With many subscribers, they take more than the shared messages.</summary>
    private int _slots;

    /// <summary>The result of adding a message.</summary>
    public enum AddResult
    {
        /// <summary>The message was queued after others.</summary>
        Added,

        /// <summary>The queue was empty, so the connection must be signaled.</summary>
        First,

        /// <summary>
        /// The limit was exceeded. The queue is now closed, because a client that missed a message must not receive later ones.
        /// </summary>
        Overflow,
        Closed,
    }

    public bool IsClosed => Volatile.Read(ref _isClosed);

    public int Count
    {
        get
        {
            lock (_messages)
                return _messages.Count + _invalidations.Count;
        }
    }

    /// <inheritdoc cref="ClientMessage.WireBytes"/>
    public long WireBytes => Volatile.Read(ref _wireBytes);

    /// <summary>The memory of the messages, whether or not other clients share them.</summary>
    public long Bytes => WireBytes + ((long)Count * ClientMessage.ObjectBytes);

    /// <summary>A position that covers the invalidations added so far; see <see cref="HasSent"/>.</summary>
    public long InvalidationMark => Volatile.Read(ref _added);

    /// <summary>The wire bytes of the queued invalidations. Only for the client's connection.</summary>
    public long InvalidationBytes => InvalidationMark - _taken;

    /// <summary>Queues a message.</summary>
    /// <param name="limit">Its hard limit applies to the queue including this message. A single message always fits.</param>
    public AddResult Add(ClientMessage message, OutputLimit limit)
    {
        lock (_messages)
        {
            if (_isClosed)
                return AddResult.Closed;
            var isFirst = _wireBytes == 0;
            if (!isFirst && limit.IsHardLimitReachedBy(_wireBytes + message.WireBytes))
            {
                Close();
                return AddResult.Overflow;
            }

            message.AddReference();
            (message.IsInvalidation ? _invalidations : _messages).Enqueue(message);
            ChargeSlots();
            if (message.IsInvalidation)
                Volatile.Write(ref _added, _added + message.WireBytes);
            Volatile.Write(ref _wireBytes, _wireBytes + message.WireBytes);
            return isFirst ? AddResult.First : AddResult.Added;
        }
    }

    public ClientMessage[] ToArray()
    {
        lock (_messages)
            return [.. _invalidations, .. _messages];
    }

    /// <summary>
    /// Returns true if the invalidations up to an <see cref="InvalidationMark"/> have been sent, or never will be. Otherwise a connection
    /// is woken after the next send.
    /// </summary>
    public bool HasSent(long mark, IClientConnection connection)
    {
        lock (_messages)
        {
            if (_isClosed || mark <= _sent)
                return true;
            (_waiting ??= new()).Add(connection);
            return false;
        }
    }

    /// <summary>Records that all messages taken so far have been sent.</summary>
    public void OnSent()
    {
        if (_sent == _taken)
            return;
        lock (_messages)
        {
            _sent = _taken;
            _waiting?.WakeAll();
        }
    }

    /// <summary>Dequeues the next message, which the caller releases after sending it. Returns null if the queue is empty.</summary>
    public ClientMessage? Take()
    {
        lock (_messages)
        {
            if (_invalidations.TryDequeue(out var message))
                _taken += message.WireBytes;
            else if (!_messages.TryDequeue(out message))
                return null;
            Volatile.Write(ref _wireBytes, _wireBytes - message.WireBytes);
            if (_wireBytes == 0 && _slots > ShortSlotsMax && (_slots > RetainedSlotsMax || channels.Memory.IsShort))
                FreeSlots();
            return message;
        }
    }

    /// <summary>Releases all queued messages, and rejects further ones.</summary>
    public void Close()
    {
        lock (_messages)
        {
            Volatile.Write(ref _isClosed, true);
            while (_invalidations.TryDequeue(out var message) || _messages.TryDequeue(out message))
                channels.Release(message);
            Volatile.Write(ref _wireBytes, 0);
            FreeSlots();
            _waiting?.WakeAll();
        }
    }

    private void FreeSlots()
    {
        _messages.TrimExcess();
        _invalidations.TrimExcess();
        ChargeSlots();
    }

    private void ChargeSlots()
    {
        var slots = _messages.Capacity + _invalidations.Capacity;
        channels.Memory.Keep((long)(slots - _slots) * IntPtr.Size);
        _slots = slots;
    }
}
