using System.Diagnostics.CodeAnalysis;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// The origin's side of rule R28. It splits one long command into a series of requests: its chunks, a few at a time, and the commit once
/// all of them have been applied. Each has its own timeout, so the command's deadline follows its progress.
/// </summary>
/// <param name="request">A request with one command.</param>
/// <param name="id">A positive number that no other upload of this incarnation has.</param>
/// <param name="from">The next entry that this replica will apply.</param>
internal sealed class OutgoingUpload(
    ReplicationSettings settings, StoreRules rules, ClientRequest request, long id, LogIndex from, LargeCommandLimits limits)
{
    /// <summary>Enough chunks to keep network, disks and apply busy together. Each one more would only delay other writes.</summary>
    private const int ChunksInFlightMax = 3;

    private readonly List<Part> _inFlight = [];

    /// <summary>The offset of the next chunk.</summary>
    private int _offset;

    /// <summary>The number of bytes that are known to be in the replicas' buffer.</summary>
    private int _applied;

    /// <summary>The checksum of the bytes that have been sent at least once, and their number.</summary>
    private (uint Value, int Length) _checksum;

    /// <summary>True if a chunk has overtaken an earlier one and was rejected. The later chunks in flight will be rejected too.</summary>
    private bool _isOutOfOrder;

    /// <summary>The client's request. It is dropped with the reply, which ends the reservation of its memory.</summary>
    public ClientRequest? Request { get; private set; } = request;

    /// <summary>True once <see cref="Next"/> has returned the commit. Until then the command cannot take effect.</summary>
    public bool IsCommitting { get; private set; }

    /// <summary>True once the client has its reply.</summary>
    [MemberNotNullWhen(false, nameof(Request))]
    public bool IsAnswered => Request is null;

    /// <summary>True if the next upload may begin. A first chunk that is still in flight would replace its buffer.</summary>
    public bool IsFinished => IsAnswered && _inFlight.Count == 0;

    /// <summary>True if <see cref="Next"/> may be called.</summary>
    public bool HasNext => !IsAnswered
        && (_inFlight.Count == 0 || (_inFlight.Count < ChunksInFlightMax && _offset < Request.Commands.Length && !_isOutOfOrder));

    /// <summary>Returns the next chunk or the commit.</summary>
    public ClientRequest Next()
    {
        var (commands, sink) = (Request!.Commands, Request.Sink);
        if (_inFlight.Count == 0) (_offset, _isOutOfOrder) = (_applied, false);
        var (writer, mayOvertake) = (new OperationWriter(), _offset > _applied);
        IsCommitting = _applied == commands.Length;
        if (IsCommitting) WriteCommit(writer, commands.Span);
        else WriteChunk(writer, commands.Span);
        var part = new ClientRequest(writer.Take(), 1, sink);
        _inFlight.Add(new Part(part, _offset, mayOvertake));
        return part;
    }

    public bool IsInFlight(ClientRequest part) => IndexOf(part) >= 0;

    /// <summary>Handles the reply to a request in flight, and replies to the client unless the upload continues.</summary>
    public void OnReply(ClientRequest part, ClientReply reply)
    {
        var index = IndexOf(part);
        var (_, end, mayOvertake) = _inFlight[index];
        _inFlight.RemoveAt(index);
        if (IsAnswered) return;

        // The client needs no outcome of a chunk: without the commit, its command is never executed.
        var isLost = reply.Results.Span.SequenceEqual(UploadCommit.LostReply);
        if (isLost && mayOvertake) _isOutOfOrder = true;
        else if (isLost || (!IsCommitting && reply.Status == ReplyStatus.Uncertain)) Answer(new ClientReply(ReplyStatus.TryAgain, default));
        else if (!IsCommitting && reply.Results.Span.StartsWith("+"u8)) _applied = Math.Max(_applied, end);
        else Answer(reply);
    }

    /// <summary>Ends the upload with a reply to the client.</summary>
    public void Answer(ClientReply reply)
    {
        var sink = Request!.Sink;
        Request = null;
        sink.OnReply(reply);
    }

    private int IndexOf(ClientRequest part)
    {
        var index = _inFlight.Count - 1;
        while (index >= 0 && _inFlight[index].Request != part) index--;
        return index;
    }

    private void WriteChunk(OperationWriter writer, ReadOnlySpan<byte> commands)
    {
        var rest = commands[_offset..];
        var chunk = rest[..Math.Min(rest.Length, settings.UploadChunkBytes)];
        UploadChunk.Write(writer, id, commands.Length, limits.MemoryBytes, _offset, chunk);
        if (_offset == _checksum.Length) _checksum = (Crc32C.Append(_checksum.Value, chunk), _offset + chunk.Length);
        _offset += chunk.Length;
    }

    private void WriteCommit(OperationWriter writer, ReadOnlySpan<byte> bytes)
    {
        var length = bytes.Length;
        var keys = new KeyList();
        var (scope, commands) = (WriteScope.None, 1);
        var reader = new OperationReader(settings.Operations);
        if (reader.TryRead(ref bytes, out var command) && command.Operation.Accepts(command.Arguments.Count))
        {
            scope = WrittenKeys.Collect(command, new OperationReader(settings.Operations), keys);
            commands += command.Operation.InnerNumbersOf(command.Arguments);
        }

        if (keys.IsFull) scope |= WriteScope.AllKeys;

        // Storing the command's own bytes does not count toward max-command-time.
        var raised = limits with { WorkBytes = Math.Min(limits.WorkBytes + length, LargeCommandLimits.WorkBytesMax) };
        var manifest = new UploadManifest(id, length, _checksum.Value, commands, from, scope, raised);
        UploadCommit.Write(writer, manifest, keys.IsFull || !rules.UploadMarksKeys ? [] : keys.Keys);
    }

    /// <summary>A chunk or the commit, in flight.</summary>
    /// <param name="End">The offset after the chunk.</param>
    /// <param name="MayOvertake">True if an earlier chunk was still in flight when this one was sent.</param>
    private readonly record struct Part(ClientRequest Request, int End, bool MayOvertake);

    /// <summary>Collects keys while the commit stays a short request. With more, it marks all keys.</summary>
    private sealed class KeyList : IKeySink
    {
        private const int BytesMax = Limits.KeyBytesMax;

        private long _bytes;

        public List<byte[]> Keys { get; } = [];

        public bool IsFull => _bytes > BytesMax;

        public void Add(ReadOnlySpan<byte> key)
        {
            _bytes += key.Length + Varint.BytesMax;
            if (!IsFull) Keys.Add(key.ToArray());
        }
    }
}
