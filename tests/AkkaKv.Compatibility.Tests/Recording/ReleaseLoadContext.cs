using System.Reflection;
using System.Runtime.Loader;

namespace AkkaKv.Compatibility.Tests.Recording;

/// <summary>Binds a second copy of this assembly to the assemblies of a release, so that the release replays its own log.</summary>
internal sealed class ReleaseLoadContext(ServerBuild release) : AssemblyLoadContext
{
    /// <summary>Runs <see cref="LogReplayer.Record"/> on the release's assemblies.</summary>
    public void Record(Fixture fixture, bool takesSnapshots)
    {
        var replayer = LoadFromAssemblyPath(typeof(LogReplayer).Assembly.Location).GetType(typeof(LogReplayer).FullName!)!;
        replayer.GetMethod(nameof(LogReplayer.Record))!.Invoke(null, [fixture.Root, takesSnapshots]);
    }

    protected override Assembly? Load(AssemblyName assemblyName) =>
        Path.Combine(release.Directory, $"{assemblyName.Name}.dll") is var path && File.Exists(path) ? LoadFromAssemblyPath(path) : null;
}
