using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using Operation = AkkaKv.Core.Operations.Operation;

/// <summary>
/// Makes a server one of the next version, which knows a command more. The runtime calls it before the server's own program, where
/// DOTNET_STARTUP_HOOKS names this assembly; it looks for exactly this name.
/// </summary>
internal static class StartupHook
{
    public static void Initialize() => OperationTable.Added = [new Novelty()];

    private sealed class Novelty() : Operation(
        499, "string", "NOVELTY key value", "What the next version can do.", CommandFlags.Write, KeyPlaces.One)
    {
        public override int Level => FeatureLevel.Current + 1;

        internal override void Run(ref Execution x)
        {
            x.Write(x.Aim(x[1]), x[2], Item.NoExpiry);
            x.Reply.Ok();
        }
    }
}
