using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// The origin's side of rule R28. It splits one long command into a series of requests: its chunks, and then the commit. Each is sent when
/// the one before it has been applied, and has its own timeout, so the command's deadline follows its progress.
/// </summary>
/// <param name="request">A request with one command.</param>
/// <param name="id">A positive number that no other upload of this incarnation has.</param>
/// <param name="from">The next entry that this replica will apply.</param>
internal sealed class OutgoingUpload(
    ReplicationSettings settings, ProtocolRules rules, ClientRequest request, long id, LogIndex from, LargeCommandLimits limits)
{
    private int _offset;
    private uint _checksum;

    public ClientRequest Request => request;

    /// <summary>True once <see cref="Next"/> has returned the commit. Until then the command cannot take effect.</summary>
    public bool IsCommitting { get; private set; }

    /// <summary>Returns the next request.</summary>
    public ClientRequest Next()
    {
        var writer = new OperationWriter();
        var rest = request.Commands.Span[_offset..];
        IsCommitting = rest.IsEmpty;
        if (IsCommitting)
        {
            WriteCommit(writer);
        }
        else
        {
            var chunk = rest[..Math.Min(rest.Length, settings.UploadChunkBytes)];
            UploadChunk.Write(writer, id, request.Commands.Length, limits.MemoryBytes, _offset, chunk);
            _offset += chunk.Length;
            _checksum = Crc32C.Append(_checksum, chunk);
        }

        return new ClientRequest(writer.Take(), 1, request.Sink);
    }

    /// <summary>Handles the reply to the last request. Returns the client's reply, or null if the upload continues.</summary>
    public ClientReply? OnReply(ClientReply reply)
    {
        // The outcome of a chunk does not matter to the client: without the commit, its command is never executed.
        if (reply.Results.Span.SequenceEqual(UploadCommit.LostReply) || (!IsCommitting && reply.Status == ReplyStatus.Uncertain))
            return new ClientReply(ReplyStatus.TryAgain, default);
        return !IsCommitting && reply.Results.Span.StartsWith("+"u8) ? null : reply;
    }

    private void WriteCommit(OperationWriter writer)
    {
        var bytes = request.Commands.Span;
        var keys = new KeyList();
        var (scope, commands) = (WriteScope.None, 1);
        var reader = new OperationReader(settings.Operations);
        if (reader.TryRead(ref bytes, out var command) && command.Operation.Accepts(command.Arguments.Count))
        {
            scope = WrittenKeys.Collect(command, new OperationReader(settings.Operations), keys);
            commands += UploadCommit.NestedIn(command);
        }

        if (keys.IsFull) scope |= WriteScope.AllKeys;
        var manifest = new UploadManifest(id, request.Commands.Length, _checksum, commands, from, scope, limits);
        UploadCommit.Write(writer, manifest, keys.IsFull || !rules.UploadMarksKeys ? [] : keys.Keys);
    }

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
