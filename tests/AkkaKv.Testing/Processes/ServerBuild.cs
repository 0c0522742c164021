namespace AkkaKv.Testing;

/// <summary>A directory that holds a build of the server program.</summary>
internal sealed class ServerBuild(string directory)
{
    /// <summary>The build beside the tests. Their project must reference AkkaKv.Server.</summary>
    public static ServerBuild Current { get; } = new(AppContext.BaseDirectory);

    /// <summary>The host that runs the tests, which need not be on the PATH.</summary>
    public static string DotNet { get; } =
        Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") is { Length: > 0 } host ? host
        : Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet" ? Environment.ProcessPath!
        : "dotnet";

    public string Directory { get; } = Path.GetFullPath(directory);

    public string Assembly => Path.Combine(Directory, "AkkaKv.Server.dll");

    /// <param name="directory">The directory of a release's build; null for this build.</param>
    public static ServerBuild In(string? directory) => directory is null ? Current : new(directory);

    public ChildProcess Start(string[] arguments, Dictionary<string, string>? environment = null) =>
        new([DotNet, Assembly, .. arguments], environment);

    /// <summary>Runs a subcommand, which must succeed.</summary>
    public void Run(params string[] arguments) => Wait.For(() => RunAsync(arguments));

    /// <summary>Runs a subcommand to its end, asserts its exit code, and returns its output. A null exit code accepts any.</summary>
    public async Task<string> RunAsync(
        string[] arguments, int? exitCode = 0, TimeSpan? timeout = null, Dictionary<string, string>? environment = null)
    {
        using var program = Start(arguments, environment);
        var code = await program.ExitCodeAsync(timeout);
        Assert.True(code == (exitCode ?? code), $"'{string.Join(' ', arguments)}' exited with {code}:\n{program.Output}");
        return program.Output;
    }
}
