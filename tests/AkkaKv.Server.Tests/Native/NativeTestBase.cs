using AkkaKv.Server.Tests.Processes;

namespace AkkaKv.Server.Tests.Native;

/// <summary>The base class of tests that are skipped unless the build under test is native, as in <c>.ci/native</c>.</summary>
public abstract class NativeTestBase : ProcessTestBase
{
    protected NativeTestBase() => Skip.IfNot(ServerBuild.Current.IsNative, $"{ServerBuild.Variable} does not name a native build.");

    private protected static string Executable => ServerBuild.Current.Command[0];
}
