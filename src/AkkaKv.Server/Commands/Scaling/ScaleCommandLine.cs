using System.CommandLine;
using AkkaKv.Core.Replication;
using AkkaKv.Hosting;
using AkkaKv.Server.Commands.Members;
using static AkkaKv.Server.Commands.CommonOptions;

namespace AkkaKv.Server.Commands.Scaling;

/// <summary>Defines the subcommand <c>scale</c> and its options.</summary>
internal static class ScaleCommandLine
{
    public static Command Create()
    {
        var (address, login) = (new AddressOptions(), new ServersOption());
        var shards = Count("--shards", ScaleLayout.ShardsMax, "The number of shards.");
        var replicas = Count("--replicas", MembershipChange.VotersMax, "The number of servers in each shard.");
        shards.Required = replicas.Required = true;
        var init = Flag("--init", "Create the store if no server has data. Pass it only at the first installation.");
        var fromShards = Count("--from-shards", ScaleLayout.ShardsMax, "The shards that run now. Only remove, and only if there are more.");
        var fromReplicas = Count("--from-replicas", MembershipChange.VotersMax, "Like --from-shards, for the servers in each shard.");
        var timeout = Number("--timeout", 600, "Seconds to wait for servers that are down or refuse a step. Copying data is not limited.");
        var command = new Command(
            "scale",
            "Adds and removes members and shards until there are as many as requested, as the Helm chart does. In the address, {shard} "
            + "stands for 0, 1, ... and {id} for 1, 2, ... It can be interrupted and run again, also with other numbers.")
        {
            shards, replicas, init, fromShards, fromReplicas, timeout,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var layout = new ScaleLayout(address.ReadText(parsed), parsed.GetValue(shards)!.Value, parsed.GetValue(replicas)!.Value);
            var (shardsNow, replicasNow) = (parsed.GetValue(fromShards), parsed.GetValue(fromReplicas));
            RequirePlaceholder(layout, "{id}", Math.Max(layout.Replicas, replicasNow ?? 1));
            RequirePlaceholder(layout, "{shard}", Math.Max(layout.Shards, shardsNow ?? 1));
            var scale = new ScaleCommand(layout, login.ReadLogin(parsed), TimeSpan.FromSeconds(parsed.GetValue(timeout)), Console.Out);
            if (shardsNow is null && replicasNow is null)
                await scale.ApplyAsync(parsed.GetValue(init), cancellation).ConfigureAwait(false);
            else if (shardsNow > layout.Shards || replicasNow > layout.Replicas)
                await scale.ShrinkAsync(cancellation).ConfigureAwait(false);
            else
                Console.WriteLine("Nothing is to be removed."); // No server is asked, so a store that is down can still be reconfigured.
            return ExitCode.Success;
        });
        return login.AddLoginTo(address.AddTo(command));
    }

    private static void RequirePlaceholder(ScaleLayout layout, string placeholder, int count)
    {
        if (count > 1 && !layout.Pattern.Contains(placeholder, StringComparison.Ordinal))
            throw new ConfigurationProblemException($"The address must contain {placeholder}, as in --host 'kv-{{shard}}-{{id}}'.");
    }
}
