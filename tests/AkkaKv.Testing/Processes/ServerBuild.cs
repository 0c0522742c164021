namespace AkkaKv.Testing;

/// <summary>A directory that holds a build of the server program: its assemblies, or the native executable.</summary>
internal sealed class ServerBuild(string directory)
{
    /// <summary>Names the directory of a build to test instead of <see cref="BesideTests"/>.</summary>
    public const string Variable = "AKKAKV_TEST_BUILD";

    /// <summary>The build beside the tests, which runs on the JIT. Their project must reference AkkaKv.Server.</summary>
    public static ServerBuild BesideTests { get; } = new(AppContext.BaseDirectory);

    /// <summary>The build under test.</summary>
    public static ServerBuild Current { get; } =
        Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } other ? new(other) : BesideTests;

    /// <summary>The host that runs the tests, which need not be on the PATH.</summary>
    public static string DotNet { get; } =
        Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") is { Length: > 0 } host ? host
        : Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet" ? Environment.ProcessPath!
        : "dotnet";

    public string Directory { get; } = Path.GetFullPath(directory);

    public string Assembly => Path.Combine(Directory, "AkkaKv.Server.dll");

    public bool IsNative => File.Exists(Executable);

    public bool Exists => IsNative || File.Exists(Assembly);

    /// <summary>The command that starts the program, without arguments.</summary>
    public string[] Command => IsNative ? [Executable] : HasWindowsRuntime ? [Path.ChangeExtension(Assembly, "exe")] : [DotNet, Assembly];

    /// <summary>A self-contained build for Windows, which needs no host.</summary>
    private bool HasWindowsRuntime => File.Exists(Path.Combine(Directory, "coreclr.dll"));

    private string Executable => Path.Combine(Directory, "akkakv");

    /// <param name="directory">The directory of a release's build; null for this build.</param>
    public static ServerBuild In(string? directory) => directory is null ? Current : new(directory);

    public ChildProcess Start(string[] arguments, Dictionary<string, string>? environment = null) =>
        new([.. Command, .. arguments], environment);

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
