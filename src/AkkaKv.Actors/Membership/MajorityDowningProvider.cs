using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Cluster;

namespace AkkaKv.Actors;

/// <summary>
/// Downs members with a <see cref="DowningActor"/>. Akka.NET's split brain resolver must keep singletons unique, so it downs both ends of
/// one cut link, and a minority downs itself. Here epochs fence a second leader, so no running server needs to be ejected.
/// </summary>
/// <remarks>Selected by <c>akka.cluster.downing-provider-class</c>. Downs no member without a <see cref="MembershipSetup"/>.</remarks>
internal sealed class MajorityDowningProvider : IDowningProvider
{
    /// <param name="system">The actor system whose settings are read.</param>
    /// <param name="cluster">Unused.</param>
    [SuppressMessage("Style", "IDE0060", Justification = "Akka.NET calls this constructor by reflection.")]
    public MajorityDowningProvider(ActorSystem system, Cluster cluster)
    {
        DownRemovalMargin = system.Settings.Config.GetTimeSpan("akka.cluster.down-removal-margin");
        DowningActorProps = system.Settings.Setup.Get<MembershipSetup>().Select(DowningActor.Props).GetOrElse(null!);
    }

    /// <inheritdoc/>
    public TimeSpan DownRemovalMargin { get; }

    /// <inheritdoc/>
    public Props? DowningActorProps { get; }
}
