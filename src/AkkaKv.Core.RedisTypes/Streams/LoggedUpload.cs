using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>Reassembles an uploaded command (rule R28) from its chunks in the log on disk, for the change stream.</summary>
internal static class LoggedUpload
{
    /// <summary>The longest command that is reassembled. Each reader of the change stream needs its own copy.</summary>
    public const int BytesMax = Limits.EntryBytesMax;

    /// <summary>Returns the command; null if it is too long, exceeds the allowance, or the log no longer has all of its chunks.</summary>
    /// <param name="commit">The entry that executed the upload.</param>
    public static byte[]? Read(ILogView log, ReadAllowance allowance, long session, in UploadManifest upload, LogIndex commit)
    {
        if (upload.Length > BytesMax || log.First is not { } first || !allowance.TryUse(upload.Length)) return null;
        var (command, reader) = (new byte[upload.Length], new OperationReader { MayAllocate = allowance.Fits });
        var (next, usedBytes) = (LogIndex.Max(upload.From, first), allowance.UsedBytes);
        while (next < commit && allowance.Read(log, next, Limits.EntryBytesTarget) is [_, ..] entries)
        {
            foreach (var entry in entries)
            {
                next = entry.Index.Next;
                if (entry.Kind != EntryKind.Requests || entry.Index >= commit) continue;
                for (var payload = entry.Payload.Span; RequestCodec.TryRead(ref payload, out var request);)
                {
                    var commands = request.Commands;
                    if (request.SessionId == session && reader.TryRead(ref commands, out var chunk) && chunk.Operation is UploadChunk)
                        UploadChunk.CopyTo(chunk.Arguments, upload.Id, command);
                }
            }

            allowance.UsedBytes = usedBytes;
        }

        return !allowance.IsExceeded && Crc32C.Compute(command) == upload.Checksum ? command : null;
    }
}
