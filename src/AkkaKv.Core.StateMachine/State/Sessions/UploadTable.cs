namespace AkkaKv.Core.State;

/// <summary>
/// The long commands that have entered the log in part (rule R28), at most one for each server. It is part of the replicated state. Used by
/// the thread that applies the current entry.
/// </summary>
internal sealed class UploadTable
{
    /// <summary>The log time without a chunk after which an upload is dropped, in milliseconds.</summary>
    public const long IdleMillisecondsMax = 60_000;

    /// <summary>An upload of at most this fraction of the memory limit always fits, so that one huge upload does not block all.</summary>
    private const int SmallDivisor = 16;

    private readonly Upload?[] _byOrdinal = new Upload?[Limits.ReplicasMax];
    private long _memoryBytes;

    /// <summary>The full length of all uploads, which is allocated when they are opened. May be read from any thread.</summary>
    public long MemoryBytes => Volatile.Read(ref _memoryBytes);

    /// <summary>The earliest log time at which an upload is dropped; <see cref="Item.NoExpiry"/> if there is none.</summary>
    public long Deadline { get; private set; } = Item.NoExpiry;

    public bool HasUploadOf(ReplicaId server) => _byOrdinal[server.Ordinal] is not null;

    /// <summary>Opens an upload in place of the server's previous one. Returns false if it does not fit beside those of others.</summary>
    public bool TryOpen(Session session, long id, int length, long memoryBytesMax, long now)
    {
        var ordinal = session.Ordinal.Ordinal;
        // A delayed chunk of an earlier incarnation must not disturb a later one.
        if (_byOrdinal[ordinal]?.Session > session.Id) return true;
        Set(ordinal, null);
        if (length > memoryBytesMax / SmallDivisor && _memoryBytes + length > memoryBytesMax) return false;
        Set(ordinal,
            new Upload(session.Ordinal, session.Id, id, GC.AllocateUninitializedArray<byte>(length), 0, now + IdleMillisecondsMax));
        return true;
    }

    /// <summary>Adds a chunk. Returns false if the upload does not exist, or if the chunk does not continue it.</summary>
    public bool TryAppend(Session session, long id, int offset, ReadOnlySpan<byte> bytes, long now)
    {
        if (Find(session, id) is not { } upload || offset != upload.Received) return false;
        if (!bytes.TryCopyTo(upload.Buffer.AsSpan(offset))) return false;
        Set(session.Ordinal.Ordinal, upload with { Received = offset + bytes.Length, Deadline = now + IdleMillisecondsMax });
        return true;
    }

    /// <summary>Removes an upload and returns its bytes; empty if it does not exist or is incomplete.</summary>
    public ReadOnlySpan<byte> Take(Session session, long id)
    {
        if (Find(session, id) is not { } upload) return default;
        Set(session.Ordinal.Ordinal, null);
        return upload.Received == upload.Buffer.Length ? upload.Buffer : default;
    }

    /// <summary>Drops the upload of a session that has ended.</summary>
    public void Drop(Session session)
    {
        if (_byOrdinal[session.Ordinal.Ordinal]?.Session == session.Id) Set(session.Ordinal.Ordinal, null);
    }

    /// <summary>Drops the uploads whose deadline the log has reached.</summary>
    public void Expire(long timestamp)
    {
        for (var ordinal = 0; Deadline <= timestamp && ordinal < _byOrdinal.Length; ordinal++)
            if (_byOrdinal[ordinal]?.Deadline <= timestamp) Set(ordinal, null);
    }

    /// <summary>Returns the uploads, sorted by ordinal. Later chunks do not change their received bytes.</summary>
    public IReadOnlyList<Upload> ToImages() => [.. _byOrdinal.OfType<Upload>()];

    /// <summary>Returns the length of those earlier images whose buffers are no longer in the table.</summary>
    public long DroppedBytesOf(IReadOnlyList<Upload> images) =>
        images.Sum(image => _byOrdinal[image.Ordinal.Ordinal]?.Buffer == image.Buffer ? 0L : image.Buffer.Length);

    /// <summary>Adds an upload from a snapshot. Returns false if its server already has one.</summary>
    public bool TryRestore(Upload upload)
    {
        if (_byOrdinal[upload.Ordinal.Ordinal] is not null) return false;
        Set(upload.Ordinal.Ordinal, upload);
        return true;
    }

    private Upload? Find(Session session, long id) =>
        _byOrdinal[session.Ordinal.Ordinal] is { } upload && upload.Session == session.Id && upload.Id == id ? upload : null;

    private void Set(int ordinal, Upload? upload)
    {
        Volatile.Write(ref _memoryBytes, _memoryBytes - (_byOrdinal[ordinal]?.Buffer.Length ?? 0) + (upload?.Buffer.Length ?? 0));
        _byOrdinal[ordinal] = upload;
        Deadline = _byOrdinal.Min(static open => open?.Deadline ?? Item.NoExpiry);
    }
}

/// <summary>An open upload.</summary>
/// <param name="Ordinal">The server that sends it.</param>
/// <param name="Session">The id of that server's session.</param>
/// <param name="Id">Identifies the upload in its session.</param>
/// <param name="Buffer">Has the length of the whole command. The bytes from <paramref name="Received"/> on are undefined.</param>
/// <param name="Received">The number of bytes that have arrived.</param>
/// <param name="Deadline">The log time at which the upload is dropped.</param>
internal sealed record Upload(ReplicaId Ordinal, long Session, long Id, byte[] Buffer, int Received, long Deadline);
