using System.CommandLine;
using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using AkkaKv.Server.Commands.Members;
using AkkaKv.Server.Hosting;
using static AkkaKv.Server.Commands.CommonOptions;

namespace AkkaKv.Server.Commands.Recovery;

/// <summary>Defines the subcommand <c>recover</c> and its options.</summary>
internal static class RecoverCommandLine
{
    public static Command Create()
    {
        var data = new Option<string>("--data") { Description = "The stopped server's data directory.", HelpName = "DIR", Required = true };
        var yes = Flag("--yes", "Do not ask for confirmation.");
        var detach = Flag("--detach", "Make a shard's data a separate store, outside its deployment.");
        var salvage = Flag("--salvage", "Accept damaged or discarded files, and keep what is intact.");
        var reset = Flag("--reset-time", "Set the store's time back to this machine's clock, after the servers' clocks were ahead.");
        var skip = new Option<string[]>("--skip")
        {
            Description = "Leave out a command that ends or blocks the servers: ENTRY.COMMAND, or an ENTRY that has only one. Repeatable.",
            HelpName = "ENTRY",
        };
        var retries = Flag("--skip-retries", "Also leave out later commands that equal a skipped one, or call its script.");
        var config = Config("The cluster's configuration, which lists the servers if they have never changed.");
        var id = new Option<int?>("--server") { Description = "The server's id, if its data does not show it.", HelpName = "ID" };
        var address = new AddressOptions();
        var command = new Command(
            "recover",
            "Makes a new cluster of one server's data, if a majority is lost for good, a command stops all servers or their time is "
            + "wrong. Writes may be lost. The server keeps its address, except for the hosts and ports that are given.")
        {
            data, yes, detach, salvage, reset, skip, retries, config, id,
        };
        command.SetAction((parsed, cancellation) => Task.Run(() =>
        {
            _ = ProcessLimits.Current; // In a container, it raises the heap limit to that of a server.
            if (parsed.GetValue(retries) && parsed.GetValue(skip) is null or [])
                throw new ConfigurationProblemException("--skip-retries requires --skip");
            var answers = Console.IsInputRedirected ? null : Console.In;
            var recovery = new RecoverCommand(parsed.GetValue(data)!, Console.Out, answers)
            {
                Detaches = parsed.GetValue(detach),
                Salvages = parsed.GetValue(salvage),
                ResetsTime = parsed.GetValue(reset),
                Skips = Array.ConvertAll(parsed.GetValue(skip) ?? [], SkipTarget.Parse),
                SkipsRetries = parsed.GetValue(retries),
                Options = [.. parsed.Tokens.Skip(1).Select(static token => token.Value).Where(word => word != retries.Name)],
            };
            return recovery.Run(
                () => ProgramSettings.Read(parsed.GetValue(config), SettingVariables.OfProcess())?.Roster,
                new SurvivorAddress(parsed.GetValue(id), address.ReadGiven(parsed)),
                parsed.GetValue(yes));
        }));
        return address.AddTo(command);
    }
}
