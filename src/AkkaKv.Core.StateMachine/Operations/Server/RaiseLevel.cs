using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Server;

/// <summary>Records that all servers support a feature level, so that later entries may use it (rule R22).</summary>
internal sealed class RaiseLevel() : Operation(
    120, "server", "RAISELEVEL level", "Raises the feature level.", CommandFlags.Internal, KeySpec.None)
{
    public static void Write(OperationWriter writer, int level)
    {
        writer.Begin(OperationTable.Get<RaiseLevel>(), 1);
        writer.Add(level);
    }

    protected override string? Check(RequestArguments arguments) =>
        RespNumber.TryParse(arguments[1], out var level) && level is > 0 and <= int.MaxValue ? null : Errors.NotAnInteger;

    internal override void Run(ref Execution x)
    {
        var raised = Features.At(Math.Max(x.Features.Level, (int)x.Integer(1)));

        // An older area holds copies of the store's code, which level 6 would take for staged code, and so undo later changes to it.
        if (raised.MergesCodeAtCommit && !x.Features.MergesCodeAtCommit) x.Log.Staging.DropRestore();
        x.Log.Features = raised;
        x.Reply.Integer(raised.Level);
    }
}
