using System.Reflection;
using System.Runtime.Loader;
using AkkaKv.Compatibility.Tests.Servers;

namespace AkkaKv.Compatibility.Tests.Recording;

/// <summary>Binds a second copy of this assembly to the assemblies of a release, so that the release replays its own log.</summary>
internal sealed class ReleaseLoadContext(ServerBuild release) : AssemblyLoadContext
{
    public IReadOnlyList<string> Replay(string dataDirectory)
    {
        var replayer = LoadFromAssemblyPath(typeof(LogReplayer).Assembly.Location).GetType(typeof(LogReplayer).FullName!)!;
        return (IReadOnlyList<string>)replayer.GetMethod(nameof(LogReplayer.ResultsOf))!.Invoke(null, [dataDirectory])!;
    }

    protected override Assembly? Load(AssemblyName assemblyName) =>
        Path.Combine(release.Directory, $"{assemblyName.Name}.dll") is var path && File.Exists(path) ? LoadFromAssemblyPath(path) : null;
}
