using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Cluster;

namespace AkkaKv.Actors;

/// <summary>
/// Removes dead servers from the Akka.NET cluster as soon as their failure is known, so that the leader singleton moves within a fraction
/// of a second. Akka.NET's split brain resolver takes seconds, because it must keep the singleton unique. Here the replication protocol
/// fences a second leader by its epoch, so a wrong decision costs a restart of the downed server but never a write.
/// </summary>
/// <remarks>
/// Selected by <c>akka.cluster.downing-provider-class</c>. Reads the servers' addresses from <c>akkakv.servers</c> and their ids from
/// <c>akkakv.server-ids</c>. <c>akkakv.down-after</c> is the timeout for an unreachable server whose process may still exist.
/// </remarks>
internal sealed class MajorityDowningProvider : IDowningProvider
{
    private readonly DowningSettings _settings;

    /// <param name="system">The actor system whose configuration is read.</param>
    /// <param name="cluster">Unused.</param>
    [SuppressMessage("Style", "IDE0060", Justification = "Akka.NET calls this constructor by reflection.")]
    public MajorityDowningProvider(ActorSystem system, Cluster cluster)
    {
        var config = system.Settings.Config;
        DownRemovalMargin = config.GetTimeSpan("akka.cluster.down-removal-margin");
        _settings = new DowningSettings(
            [.. config.GetStringList("akkakv.servers").Select(server => Address.Parse(server).WithSystem(system.Name))],
            config.HasPath("akkakv.down-after") ? config.GetTimeSpan("akkakv.down-after") : TimeSpan.FromSeconds(2))
        {
            ServerIds = config.HasPath("akkakv.server-ids") ? [.. config.GetIntList("akkakv.server-ids")] : [],
        };
    }

    /// <inheritdoc/>
    public TimeSpan DownRemovalMargin { get; }

    /// <inheritdoc/>
    public Props DowningActorProps => DowningActor.Props(_settings, new ProcessProbe());
}
