using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Testing;

/// <summary>Executes search commands outside the log, as a gateway does on the thread pool.</summary>
internal static class IndexReads
{
    /// <summary>Executes a read, and disposes its read set.</summary>
    public static RespValue Run(RequestArguments request, ReadSet readSet, bool isResp3 = false)
    {
        using var opened = readSet;
        using var reply = new ReplyWriter { IsResp3 = isResp3 };
        var handover = new CursorHandover();
        OperationTable.Find(request)!.ReadPinned(request, opened, reply, new ReadEnvironment(int.MaxValue) { Cursor = handover });
        handover.Cursor?.Result.Write(reply, ..);
        var status = new ReplyReader().Read(reply.Written.ToArray(), out var value, out _);
        return status == OperationStatus.Done ? value! : throw new InvalidDataException("The reply is incomplete.");
    }
}
