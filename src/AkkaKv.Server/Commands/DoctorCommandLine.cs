using System.CommandLine;
using static AkkaKv.Server.Commands.CommonOptions;

namespace AkkaKv.Server.Commands;

/// <summary>Defines the subcommand <c>doctor</c> and its options.</summary>
internal static class DoctorCommandLine
{
    public static Command Create()
    {
        var (servers, config) = (new ServersOption(), Config("A configuration file to check. Its servers are tried before --servers."));
        var data = Data("The data directory whose disk is checked. Default: the working directory.");
        var command = new Command("doctor", "Checks the servers, this machine and a configuration, and suggests fixes.")
        {
            config, data,
        };
        command.SetAction((parsed, _) => DoctorCommand.RunAsync(
            servers.Read(parsed), parsed.GetValue(config), parsed.GetValue(data), Console.Out));
        return servers.AddTo(command);
    }
}
