using System.CommandLine;
using static AkkaKv.Server.Commands.CommonOptions;

namespace AkkaKv.Server.Commands;

/// <summary>Defines the subcommand <c>verify</c> and its options.</summary>
internal static class VerifyCommandLine
{
    public static Command Create()
    {
        var servers = new ServersOption();
        var (seconds, clients) = (Number("--seconds", 10, "The duration of the run."), Number("--clients", 8, "Concurrent clients."));
        var command = new Command("verify", "Checks that running servers are linearizable. You may kill servers during the run.")
        {
            seconds, clients,
        };
        command.SetAction((parsed, _) => VerifyCommand.RunAsync(
            servers.Read(parsed), TimeSpan.FromSeconds(parsed.GetValue(seconds)), parsed.GetValue(clients), Console.Out));
        return servers.AddTo(command);
    }
}
