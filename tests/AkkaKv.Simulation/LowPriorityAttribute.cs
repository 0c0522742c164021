using System.Reflection;
using System.Runtime.InteropServices;
using AkkaKv.Simulation;
using Xunit.Sdk;

[assembly: LowPriority]

namespace AkkaKv.Simulation;

/// <summary>
/// Lets the simulation use the CPU time that other test projects leave while they wait for real servers, without delaying those servers.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class LowPriorityAttribute : BeforeAfterTestAttribute
{
    private const int Niceness = 10;

    /// <summary>On Linux the call affects this thread, and the threads that it starts. If it fails, the tests merely compete.</summary>
    public override void Before(MethodInfo methodUnderTest)
    {
        if (OperatingSystem.IsLinux()) _ = SetPriority(which: 0, who: 0, Niceness);
    }

    [DllImport("libc", EntryPoint = "setpriority")]
    private static extern int SetPriority(int which, int who, int priority);
}
