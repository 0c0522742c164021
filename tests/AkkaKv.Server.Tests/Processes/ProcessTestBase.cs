using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>The base class of tests that run the real program. It ends their processes and deletes their files.</summary>
public abstract class ProcessTestBase : IDisposable
{
    private readonly Stack<IDisposable> _owned = [];

    private protected TemporaryFolder Folder { get; } = new();

    /// <summary>The output of subcommands that run in this process.</summary>
    private protected StringWriter Output { get; } = new();

    public void Dispose()
    {
        while (_owned.TryPop(out var owned))
            owned.Dispose();
        Folder.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Runs a subcommand, asserts its exit code and parts of its output, and returns the output.</summary>
    private protected static async Task<string> RunAsync(string[] arguments, int? exitCode = 0, params string[] parts)
    {
        var output = await Subcommand.RunAsync(arguments, exitCode);
        Assert.All(parts, part => Assert.True(output.Contains(part, StringComparison.Ordinal), $"'{part}' is not in:\n{output}"));
        return output;
    }

    private protected BackupLocation BackupAt(string name) => BackupLocation.Local(Folder.At(name));

    private protected T Own<T>(T resource)
        where T : IDisposable
    {
        _owned.Push(resource);
        return resource;
    }

    private protected ChildProcess Start(string[] arguments, Dictionary<string, string>? environment = null) =>
        Own(ServerBuild.Current.Start(arguments, environment));

    /// <summary>Prepares servers that bootstrap at once, and have <see cref="Patience"/>.</summary>
    private protected ProcessCluster NewCluster(int size, string settings = "", string host = "127.0.0.1")
    {
        var common = $"{ProcessClusterOptions.SmallLog}, bootstrap-delay = 0s, {(size == 1 ? Patience.SingleServer : Patience.Requests)}";
        return Own(new ProcessCluster(size, settings, new() { BaseSettings = common, HostOf = _ => host }));
    }

    /// <summary>Starts a store of one server, and waits until it is ready.</summary>
    private protected async Task<ServerUnderTest> StartServerAsync(string settings = "")
    {
        var cluster = NewCluster(1, settings);
        await cluster.StartAllAsync();
        return cluster[1];
    }
}
