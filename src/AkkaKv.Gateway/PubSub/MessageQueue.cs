using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.PubSub;

/// <summary>The messages that wait to be sent to one client, in order. Any thread may add; only its connection takes.</summary>
internal sealed class MessageQueue(Channels channels)
{
    private readonly Queue<ClientMessage> _messages = new();
    private WaitingConnections? _waiting;
    private long _wireBytes;
    private bool _isClosed;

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
                return _messages.Count;
        }
    }

    /// <inheritdoc cref="ClientMessage.WireBytes"/>
    public long WireBytes => Volatile.Read(ref _wireBytes);

    /// <summary>The memory of the messages, whether or not other clients share them.</summary>
    public long Bytes => WireBytes + ((long)Count * ClientMessage.ObjectBytes);

    /// <summary>Queues a message.</summary>
    /// <param name="limit">Its hard limit applies to the queue including this message. A single message always fits.</param>
    public AddResult Add(ClientMessage message, OutputLimit limit)
    {
        lock (_messages)
        {
            if (_isClosed)
                return AddResult.Closed;
            if (_messages.Count > 0 && limit.IsHardLimitReachedBy(_wireBytes + message.WireBytes))
            {
                Close();
                return AddResult.Overflow;
            }

            message.AddReference();
            _messages.Enqueue(message);
            Volatile.Write(ref _wireBytes, _wireBytes + message.WireBytes);
            return _messages.Count == 1 ? AddResult.First : AddResult.Added;
        }
    }

    public ClientMessage[] ToArray()
    {
        lock (_messages)
            return [.. _messages];
    }

    /// <summary>Returns true if no message is queued. Otherwise a connection is woken once that is so.</summary>
    public bool IsEmptyOrWake(IClientConnection connection)
    {
        lock (_messages)
        {
            if (_messages.Count > 0)
                (_waiting ??= new()).Add(connection);
            return _messages.Count == 0;
        }
    }

    /// <summary>Dequeues the next message, which the caller releases after sending it. Returns null if the queue is empty.</summary>
    public ClientMessage? Take()
    {
        lock (_messages)
        {
            if (!_messages.TryDequeue(out var message))
                return null;
            Volatile.Write(ref _wireBytes, _wireBytes - message.WireBytes);
            if (_messages.Count == 0)
                _waiting?.WakeAll();
            return message;
        }
    }

    /// <summary>Releases all queued messages, and rejects further ones.</summary>
    public void Close()
    {
        lock (_messages)
        {
            Volatile.Write(ref _isClosed, true);
            while (_messages.TryDequeue(out var message))
                channels.Release(message);
            Volatile.Write(ref _wireBytes, 0);
        }
    }
}
