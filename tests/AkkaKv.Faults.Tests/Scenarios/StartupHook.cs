using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using Operation = AkkaKv.Core.Operations.Operation;

/// <summary>
/// Turns a server into a simulated next version with one extra command. The runtime calls this class before the server's entry point when
/// DOTNET_STARTUP_HOOKS names this assembly, and requires exactly this class name.
/// </summary>
internal static class StartupHook
{
    public static void Initialize() => OperationTable.Added = [new FutureCommand()];

    private sealed class FutureCommand() : Operation(
        499, "string", "NOVELTY key value", "A command that only the next version has.", CommandFlags.Write, KeySpec.One)
    {
        public override int Level => FeatureLevel.Current + 1;

        internal override void Run(ref Execution x)
        {
            x.Write(x.LookupForWrite(x[1]), x[2], Item.NoExpiry);
            x.Reply.Ok();
        }
    }
}
