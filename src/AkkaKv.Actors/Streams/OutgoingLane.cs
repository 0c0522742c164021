namespace AkkaKv.Actors;

/// <summary>A queue of large messages, which are sent in order and in chunks.</summary>
/// <param name="bytesMax">The maximum queued bytes; further messages are dropped.</param>
internal sealed class OutgoingLane(int bytesMax)
{
    private readonly Queue<StreamMail> _mail = new();
    private long _bytes;

    /// <summary>The bytes of the first message that have been sent.</summary>
    private int _sent;

    /// <summary>Queues a message, or drops it if the lane is full.</summary>
    public void Add(StreamMail mail)
    {
        if (_bytes >= bytesMax)
            return;
        _mail.Enqueue(mail);
        _bytes += mail.Bytes.Length;
    }

    /// <summary>Moves as many queued bytes as fit into a packet.</summary>
    public void Fill(Span<byte> packet, ref int filled)
    {
        while (_mail.TryPeek(out var mail) && TryWritePiece(packet, mail, ref filled))
            _mail.Dequeue();
    }

    public void Clear()
    {
        _mail.Clear();
        _bytes = _sent = 0;
    }

    /// <summary>Writes as much of a message as fits.</summary>
    /// <returns>True if the message is now completely written.</returns>
    private bool TryWritePiece(Span<byte> packet, StreamMail mail, ref int filled)
    {
        var room = packet.Length - filled - StreamFormat.HeaderBytes;
        var rest = mail.Bytes.Length - _sent;
        if (room < Math.Min(rest, StreamFormat.PieceBytesMin))
            return false;

        var piece = Math.Min(rest, room);
        StreamFormat.WriteFrame(packet, mail, _sent, piece, ref filled);
        _bytes -= piece;
        _sent = piece == rest ? 0 : _sent + piece;
        return piece == rest;
    }
}
