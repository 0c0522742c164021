using System.CommandLine;

namespace AkkaKv.Server.Commands;

/// <summary>Defines the subcommand <c>status</c> and its options.</summary>
internal static class StatusCommandLine
{
    public static Command Create()
    {
        var servers = new ServersOption();
        var command = new Command(
            "status", "Shows all servers of all shards. Exit code: 0 if all are healthy, 1 if not, 2 if none is reachable.");
        command.SetAction((parsed, _) => StatusCommand.RunAsync(servers.Read(parsed), Console.Out));
        return servers.AddTo(command);
    }
}
