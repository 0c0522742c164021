using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using AkkaKv.Core.Modules;

namespace AkkaKv.Core;

/// <summary>Registers the modules before any other code of an assembly runs. Each host of the state machine compiles this file.</summary>
internal static class ModuleRegistration
{
    [ModuleInitializer]
    [SuppressMessage("Usage", "CA2255", Justification = "A library has no single entry point that could do this.")]
    public static void Register() => ModuleTable.Register(StandardModules.All);
}
