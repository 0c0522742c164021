using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Transactions;

/// <summary>
/// The logged form of PUBLISH and SPUBLISH in a transaction that has scripts. Every server delivers the message when it applies the entry,
/// in order with those of the scripts. The reply is the number of receivers that the client's server has counted.
/// </summary>
internal sealed class QueuedPublish() : Operation(
    510, "pubsub", "QUEUEDPUBLISH channel message is-sharded receivers", "Publishes a message of a transaction.",
    CommandFlags.Composed, KeySpec.None)
{
    public override int Level => FeatureLevel.V6;

    public static void Write(OperationWriter writer, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content, bool isSharded, int receivers)
    {
        writer.Begin(OperationTable.Get<QueuedPublish>(), 4);
        writer.Add(channel);
        writer.Add(content);
        writer.Add(isSharded ? 1 : 0);
        writer.Add(receivers);
    }

    protected override string? Check(RequestArguments arguments) =>
        arguments[1].Length > Limits.KeyBytesMax ? Errors.TooLong("channel", Limits.KeyBytesMax)
        : RespNumber.TryParse(arguments[3], out _) && RespNumber.TryParse(arguments[4], out _) ? null
        : Errors.OutOfRange;

    internal override void Run(ref Execution x)
    {
        x.Budget.ChargeBytes(ConnectionCommand.CostOfMessage(x[1], x[2]));
        x.Log.Databases.UndoLog.Reserve(x[1].Length + x[2].Length);
        x.Log.Databases.Notifier.Publish(isSharded: x.Integer(3) != 0, x[1], x[2], isInDeployment: x.Log.Shard is not null);
        x.Reply.Integer(x.Integer(4));
    }
}
