using System.CommandLine;
using AkkaKv.Hosting;
using static AkkaKv.Server.Commands.CommonOptions;

namespace AkkaKv.Server.Commands;

/// <summary>Defines the subcommand <c>init</c> and its options.</summary>
internal static class InitCommandLine
{
    public static Command Create()
    {
        var servers = new ServersOption { HasConnectTimeout = false };
        var timeout = Number("--timeout", 120, "Seconds to wait for servers that are still starting.");
        var force = Flag(
            "--force",
            "Create the cluster although an existing store lists one of its servers or an address in join does not "
            + "answer, or keep a cluster that has stopped serving for such a store. It never deletes data.");
        var command = new Command("init", "Creates a new cluster of servers that have bootstrap = off. If it exists, nothing changes.")
        {
            force, timeout,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var login = JoinOption.ToJoinOptions(servers.Read(parsed)) with { OnProgress = Console.WriteLine };
            await new StoreInitializer(login, parsed.GetValue(force), TimeSpan.FromSeconds(parsed.GetValue(timeout)))
                .RunAsync(cancellation).ConfigureAwait(false);
            return ExitCode.Success;
        });
        return servers.AddTo(command);
    }
}
