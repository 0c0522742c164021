using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Server;

/// <summary>Sets the <see cref="State.StateParts.ClockLead"/> with which later commands are applied (rule R14).</summary>
internal sealed class SetClockLead() : Operation(
    800, "server", "CLOCKLEAD milliseconds", "Sets how far the cluster time is ahead of the clocks.", CommandFlags.Internal, KeySpec.None)
{
    public override int Level => FeatureLevel.V8;

    public static void Write(OperationWriter writer, long milliseconds)
    {
        writer.Begin(OperationTable.Get<SetClockLead>(), 1);
        writer.Add(milliseconds);
    }

    protected override string? Check(RequestArguments arguments) =>
        RespNumber.TryParse(arguments[1], out var lead) && lead >= 0 ? null : Errors.NotAnInteger;

    internal override void Run(ref Execution x)
    {
        x.Log.Parts.ClockLead.Value = x.Integer(1);
        x.Reply.Ok();
    }
}
