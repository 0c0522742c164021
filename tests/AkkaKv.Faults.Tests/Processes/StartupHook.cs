using AkkaKv.Core;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Faults.Tests.Processes;
using Operation = AkkaKv.Core.Operations.Operation;

/// <summary>
/// The test code that runs inside a server's process. The runtime calls this class before the server's entry point when
/// DOTNET_STARTUP_HOOKS names this assembly, and requires exactly this class name.
/// </summary>
internal static class StartupHook
{
    /// <summary>If set, the server simulates the next version, which has one extra command.</summary>
    public const string NextVersionVariable = "FAULTS_NEXT_VERSION";

    /// <summary>If set, the extra command stores an empty value, as a bug on one server would.</summary>
    public const string WrongResultVariable = "FAULTS_WRONG_RESULT";

    /// <summary>The control file of the server's <see cref="SlowDisk"/>.</summary>
    public const string SlowDiskVariable = "FAULTS_SLOW_DISK";

    /// <summary>The control file of a <see cref="SlowDisk"/> whose delay applies to the extra command instead.</summary>
    public const string SlowCommandVariable = "FAULTS_SLOW_COMMAND";

    /// <summary>If set, the process has the <see cref="PoisonModule"/>. It cannot simulate the next version too.</summary>
    public const string PoisonVariable = "FAULTS_POISON";

    public static void Initialize()
    {
        if (Environment.GetEnvironmentVariable(PoisonVariable) is not null)
            ModuleTable.Register([new PoisonModule()]);
        if (Environment.GetEnvironmentVariable(NextVersionVariable) is not null)
            ModuleTable.Register([new FutureModule()]);
        if (Environment.GetEnvironmentVariable(SlowDiskVariable) is { } controlFile)
            new SlowDisk(controlFile).AttachToCurrentProcess();
    }

    private sealed class FutureModule : Module
    {
        public override Operation[] CreateOperations() =>
            [new FutureCommand(isWrong: Environment.GetEnvironmentVariable(WrongResultVariable) is not null)];
    }

    private sealed class FutureCommand(bool isWrong) : Operation(
        499, "string", "NOVELTY key value", "A command that only the next version has.", CommandFlags.Write, KeySpec.One)
    {
        public override int Level => FeatureLevel.Current + 1;

        internal override void Run(ref Execution x)
        {
            if (Environment.GetEnvironmentVariable(SlowCommandVariable) is { } controlFile)
                new SlowDisk(controlFile).Pause();
            x.Write(x.LookupForWrite(x[1]), isWrong ? default : x[2], Item.NoExpiry);
            x.Reply.Ok();
        }
    }
}
