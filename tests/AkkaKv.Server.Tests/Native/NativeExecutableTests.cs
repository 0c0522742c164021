using System.Runtime.InteropServices;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Tests.Backups;

namespace AkkaKv.Server.Tests.Native;

/// <summary>What the executable needs of its machine, and what it must have although the compiler sees no use of it.</summary>
public sealed class NativeExecutableTests : NativeTestBase
{
    [SkippableFact]
    public async Task File_alone_runs_the_default_cluster()
    {
        File.Copy(Executable, Folder.At("akkakv"));
        var environment = new Dictionary<string, string> { ["PATH"] = "", ["DOTNET_ROOT"] = "" };
        foreach (var id in (int[])[1, 2, 3])
        {
            foreach (var (name, port) in "CLUSTER STREAM CLIENT HTTP SENTINEL".Split(' ').Zip(FreePorts.Take(5)))
                environment[$"AKKAKV_SERVERS_{id}_{name}_PORT"] = $"{port}";
        }

        var cluster = Own(new ChildProcess([Folder.At("akkakv"), "cluster"], environment, directory: Folder.Root));
        await cluster.WaitForOutputAsync("All servers are ready");

        await RunAsync(["--servers", AddressOf(1), "SET", "color", "blue"], 0, "OK");
        await RunAsync(["--servers", AddressOf(3), "GET", "color"], 0, "blue");
        cluster.Terminate();
        Assert.Equal(0, await cluster.ExitCodeAsync());

        string AddressOf(int id) => $"127.0.0.1:{environment[$"AKKAKV_SERVERS_{id}_CLIENT_PORT"]}";
    }

    [SkippableTheory]
    [InlineData("Nehalem", ExitCode.BadConfiguration, "lacks instructions of x86-64-v3")]
    [InlineData("IvyBridge", ExitCode.BadConfiguration, "lacks instructions of x86-64-v3")]
    [InlineData("Haswell,-movbe", ExitCode.BadConfiguration, "lacks instructions of x86-64-v3")]
    [InlineData("Haswell", ExitCode.Success, "Usage")]
    public async Task Cpu_without_the_instructions_is_named(string cpu, int exitCode, string expected)
    {
        Skip.IfNot(RuntimeInformation.ProcessArchitecture == Architecture.X64, "Only x64 needs more than its base instructions.");
        Prerequisite.Require(ChildProcess.Find("qemu-x86_64") is null ? "qemu-user is not installed." : null);

        // The emulator would spend gigabytes on the address space that the collector reserves without a limit.
        var environment = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "8000000" };
        var program = Own(new ChildProcess(["qemu-x86_64", "-cpu", cpu, Executable, "--help"], environment));

        Assert.Equal(exitCode, await program.ExitCodeAsync());
        Assert.Contains(expected, program.Output, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task Missing_OpenSsl_is_named_at_the_start()
    {
        // The loader stops at the first file with a library's name.
        foreach (var version in (string[])["3", "1.1", "1.0.2", "1.0.0", "10"])
            Folder.Write($"libssl.so.{version}", "");

        var output = await ServerBuild.Current.RunAsync(
            ["--help"], ExitCode.BadConfiguration, environment: new() { ["LD_LIBRARY_PATH"] = Folder.Root });

        Assert.StartsWith("akkakv needs OpenSSL", output, StringComparison.Ordinal);
    }

    [SkippableTheory]
    [InlineData("/app/AkkaKv.Server.dll", ExitCode.Success, "Usage")]
    [InlineData("AkkaKv.Server.dll", ExitCode.Success, "Usage")]
    [InlineData("Other.dll", ExitCode.BadConfiguration, "This image has no .NET")]
    public async Task Dotnet_of_the_image_runs_the_executable(string assembly, int exitCode, string expected)
    {
        File.CreateSymbolicLink(Folder.At("akkakv"), Executable);
        File.CreateSymbolicLink(Folder.At("dotnet"), Path.Combine(Checkout.Root, "src/AkkaKv.Server/Native/dotnet"));

        var shell = Own(new ChildProcess(["/bin/sh", "-c", $"dotnet {assembly} serve --help"], new() { ["PATH"] = Folder.Root }));

        Assert.Equal(exitCode, await shell.ExitCodeAsync());
        Assert.Contains(expected, shell.Output, StringComparison.Ordinal);
    }

    [SkippableTheory]
    [InlineData("""
        cluster.downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"
        cluster.failure-detector.implementation-class = "Akka.Remote.DeadlineFailureDetector, Akka.Remote"
        scheduler.implementation = "Akka.Actor.HashedWheelTimerScheduler"
        actor.default-dispatcher.executor = channel-executor
        actor.guardian-supervisor-strategy = "Akka.Actor.StoppingSupervisorStrategy, Akka"
        actor.serializers.json = "Akka.Serialization.NewtonSoftJsonSerializer, Akka"
        actor.serializers.newtonsoft = "Akka.Serialization.NewtonSoftJsonSerializer, Akka"
        actor.serializers { "shop.json" = "Akka.Serialization.NewtonSoftJsonSerializer" }
        actor.serialization-bindings { "System.Object" = newtonsoft }
        actor.serializers.bytes = "Akka.Serialization.ByteArraySerializer, Akka"
        """)]
    [InlineData("""
        cluster.downing-provider-class = "Akka.Cluster.NoDowning, Akka.Cluster"
        loglevel = DEBUG
        log-config-on-start = on
        log-dead-letters = on
        logger-formatter = "Akka.Event.DefaultLogMessageFormatter, Akka"
        actor.debug.unhandled = on
        actor.default-dispatcher.executor = fork-join-executor
        actor.deployment { /unused.dispatcher = akka.actor.default-dispatcher, /routed.router = round-robin-pool }
        remote.dot-netty.tcp.log-transport = on
        """)]
    public async Task Classes_that_an_operator_names_are_loaded(string akka)
    {
        var cluster = NewCluster(3);
        File.AppendAllText(cluster.ConfigFile, $"akka {{\n{akka}\n}}\n");

        await cluster.StartAllAsync();
        await cluster.SettledLeaderAsync();

        Assert.All(cluster.Servers, static server => Assert.Empty(server.LogLinesWith("Exception")));
    }

    [SkippableFact]
    public async Task Backup_to_S3_assumes_the_role_of_a_web_identity()
    {
        var (s3, server) = (Own(new MockS3()), await StartServerAsync());
        var variables = new Dictionary<string, string>(s3.Variables)
        {
            ["AWS_ENDPOINT_URL_STS"] = s3.Endpoint,
            ["https_proxy"] = s3.Endpoint, // A client that ignored the endpoint would get no further.
            ["AWS_ACCESS_KEY_ID"] = "",
            ["AWS_SECRET_ACCESS_KEY"] = "",
            ["AWS_CONFIG_FILE"] = Folder.At("none"),
            ["AWS_SHARED_CREDENTIALS_FILE"] = Folder.At("none"),
            ["AWS_ROLE_ARN"] = "arn:aws:iam::000000000000:role/backup",
            ["AWS_WEB_IDENTITY_TOKEN_FILE"] = Folder.Write("token", "dummy"),
        };

        // The second backup also lists and deletes, if it has keys.
        await server.ExpectAsync("SET color blue", "+OK");
        string[] backup = ["backup", "s3://bucket/daily/", "--keep", "1", "--servers", server.Address];
        await ServerBuild.Current.RunAsync(backup, environment: variables);
        await ServerBuild.Current.RunAsync(backup, environment: variables);

        Assert.Single(s3.Objects);
        Assert.All(
            s3.Requests.Where(static request => request.Kind != "assume-role"),
            static request => Assert.Contains($"Credential={MockS3.AssumedKey}/", request.Authorization));
    }
}
