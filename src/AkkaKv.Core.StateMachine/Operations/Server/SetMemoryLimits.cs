using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Server;

/// <summary>Sets the <see cref="MemoryLimits"/> under which later commands are applied (rule R23).</summary>
internal sealed class SetMemoryLimits() : Operation(
    700, "server", "MEMORYLIMITS limits", "Sets the memory limits of the cluster.", CommandFlags.Internal, KeySpec.None)
{
    public override int Level => FeatureLevel.V7;

    public static void Write(OperationWriter writer, in MemoryLimits limits)
    {
        writer.Begin(OperationTable.Get<SetMemoryLimits>(), 1);
        writer.Add(limits.Encode());
    }

    protected override string? Check(RequestArguments arguments) => MemoryLimits.Decode(arguments[1]) is null ? Errors.Syntax : null;

    internal override void Run(ref Execution x)
    {
        x.Log.Parts.MemoryLimits.Value = new(MemoryLimits.Decode(x[1])!.Value);
        x.Reply.Ok();
    }
}
