using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Backups;

/// <summary>The reply to BACKUP POSITION: an entry of the log that no acknowledged write follows.</summary>
/// <param name="Epoch">Tells the entry from an uncommitted one with the same index.</param>
/// <param name="Checksum">That of the state after the entry; null below feature level 3.</param>
/// <param name="Time">The server's time before it looked, in Unix milliseconds.</param>
/// <param name="First">The oldest entry in the server's log; 0 if there is none.</param>
internal sealed record CommittedPosition(
    ClusterId Cluster, LogIndex Index, string Epoch, StateChecksum? Checksum, long Time, LogIndex First)
{
    public static CommittedPosition Of(KeyValueState state, long time) =>
        new(state.Cluster, state.AppliedIndex, TextOf(state.Applied.Epoch), state.Checksum, time, LogIndex.Zero);

    public static string TextOf(Epoch epoch) =>
        string.Create(CultureInfo.InvariantCulture, $"{epoch.Round}.{epoch.Ordinal}.{epoch.Nonce:x}");

    /// <summary>Returns null for any other reply. A later release may add elements.</summary>
    public static CommittedPosition? TryParse(RespValue reply) =>
        reply is { Kind: RespKind.Array, Items: [var cluster, var index, var epoch, var checksum, var time, var first, ..] }
        && Guid.TryParse(cluster.Text, out var id)
            ? new(
                new ClusterId(id), new LogIndex(index.Integer), epoch.Text, checksum.IsNull ? null : new((ulong)checksum.Integer),
                time.Integer, new LogIndex(first.Integer))
            : null;

    public void WriteTo(ReplyWriter reply)
    {
        reply.Array(6);
        reply.Bulk(Cluster.ToString());
        reply.Integer(Index.Value);
        reply.Bulk(Epoch);
        if (Checksum is { } checksum)
            reply.Integer((long)checksum.Value);
        else
            reply.Null();
        reply.Integer(Time);
        reply.Integer(First.Value);
    }
}
