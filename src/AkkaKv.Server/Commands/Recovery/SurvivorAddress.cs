using AkkaKv.Core;
using AkkaKv.Hosting;

namespace AkkaKv.Server.Commands.Recovery;

/// <summary>What the command line says about the surviving server.</summary>
/// <param name="Id">The server's id, or null.</param>
/// <param name="Changes">Keys of <c>akkakv.servers</c> with their new values.</param>
internal sealed record SurvivorAddress(int? Id, IReadOnlyDictionary<string, string> Changes)
{
    /// <summary>Returns the only member of the new cluster.</summary>
    /// <param name="ordinal">The ordinal of the server's storage.</param>
    /// <param name="known">The server according to its data or configuration; null if neither lists it.</param>
    /// <exception cref="ConfigurationProblemException">The id or the address is missing or invalid.</exception>
    public RosterMember Resolve(ReplicaId ordinal, RosterMember? known)
    {
        if (known is not null && Id is { } other && other != known.Id)
            throw new ConfigurationProblemException($"--server is {other}, but the data belongs to server {known.Id}");
        if ((known?.Id ?? Id) is not { } id || (known is null && !Changes.ContainsKey("host")))
        {
            throw new ConfigurationProblemException(
                "The data does not record the server's id and address. Pass the cluster's configuration with --config, "
                + "or --server, --host, --cluster-port and --client-port");
        }

        OptionsValidator.RequireInRange(id, 1, byte.MaxValue, "--server");
        var kept = (known?.Address ?? "").Split(' ').Where(pair => !Changes.ContainsKey(pair.Split('=')[0]));
        var address = string.Join(' ', kept.Concat(Changes.Select(static change => $"{change.Key}={change.Value}")));
        return RosterAddress.Parse(id, address, out var problem) is { } endpoint
            ? new RosterMember(ordinal, id, RosterAddress.Format(endpoint))
            : throw new ConfigurationProblemException(problem!);
    }
}
