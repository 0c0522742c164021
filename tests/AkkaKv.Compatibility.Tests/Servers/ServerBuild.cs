using System.Diagnostics;

namespace AkkaKv.Compatibility.Tests.Servers;

/// <summary>A directory that holds a build of AkkaKv.Server.</summary>
internal sealed class ServerBuild(string directory)
{
    public static ServerBuild Current { get; } = new(AppContext.BaseDirectory);

    public string Directory { get; } = Path.GetFullPath(directory);

    public ServerProcess Start(params string[] arguments) =>
        new(new ProcessStartInfo("dotnet", [Path.Combine(Directory, "AkkaKv.Server.dll"), .. arguments]));

    /// <summary>Runs a subcommand, which must succeed.</summary>
    public void Run(params string[] arguments)
    {
        using var process = Start(arguments);
        Assert.True(process.WaitForExit() == 0, $"'{string.Join(' ', arguments)}' failed:\n{process.Output}");
    }
}
