using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting.Logging;
using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Server.Hosting;

/// <summary>Creates the server program's actor systems.</summary>
internal sealed class ActorSystemFactory(KeyValueStore store, ILoggerFactory loggers)
{
    /// <summary>The name of the actor systems, the same on every server.</summary>
    private const string SystemName = "AkkaKv";

    private const string JsonSerializer = "Akka.Serialization.NewtonSoftJsonSerializer";
    private const string Refusing = "AkkaKv.Actors.RefusingSerializer, AkkaKv.Actors";

    /// <summary>What an operator cannot override. The long timeout lets a server start on a starved machine.</summary>
    private const string Own = $$"""
        akka {
          stdout-logger-class = "AkkaKv.Server.Hosting.SilentLogger, AkkaKv.Server"
          loggers = ["AkkaKv.Server.Hosting.AkkaLogger, AkkaKv.Server"]
          logger-startup-timeout = 10m
          actor.serializers.json = "{{Refusing}}"
        }
        """;

    /// <summary>No timer of Akka.NET's cluster is shorter than this, so all of them share a wake-up.</summary>
    private const string Clustered = "akka.scheduler.tick-duration = 500ms";

    /// <summary>Creates the system of the replica, the leader and the gateway. It has no remoting and no timers of its own.</summary>
    /// <exception cref="ConfigurationProblemException">Akka.NET refuses the operator's <c>akka</c> section.</exception>
    public ActorSystem CreateLocal()
    {
        try
        {
            return ActorSystem.Create(SystemName, SetupFor(AkkaConfigFactory.WithoutCluster));
        }
        catch (Exception failure) when (!store.Options.AkkaConfig.IsEmpty && failure.GetBaseException() is not OutOfMemoryException)
        {
            // Akka.NET has no common exception for a bad value, or for a class that it cannot find or create.
            var remedy = RuntimeFeature.IsDynamicCodeSupported
                ? ""
                : " If the native executable lacks a class, see \"Other builds\" in docs/install.md.";
            var cause = failure.GetBaseException().Message.Trim().TrimEnd('.');
            throw new ConfigurationProblemException($"akka: Akka.NET cannot start with this section: {cause}.{remedy}", failure);
        }
    }

    /// <summary>Creates a system that binds the cluster port.</summary>
    public ActorSystem CreateClustered()
    {
        var setup = SetupFor(Clustered).And(ClusterActors.MembershipOf(store));
        return ActorSystem.Create(SystemName, store.PeerCertificate is { } certificate ? setup.And(certificate) : setup);
    }

    private ActorSystemSetup SetupFor(Config overrides) => BootstrapSetup.Create()
        .WithConfig(overrides.WithFallback(AkkaConfigFactory.ForOwnCluster(store.Options, $"{Own}\n{DisableJsonAliases()}", store.MayLead)))
        .And(new LoggerFactorySetup(loggers));

    /// <summary>
    /// Returns HOCON that replaces the JSON serializer under each of its aliases. The program sends nothing as JSON, and its native build
    /// lacks that serializer, but a configuration that is shared with an application may enable it.
    /// </summary>
    private string DisableJsonAliases() => string.Concat(
        (store.Options.AkkaConfig.GetConfig("akka.actor.serializers")?.AsEnumerable() ?? [])
        .Where(static alias => alias.Value.GetString()?.Split(',')[0].Trim() == JsonSerializer)
        .Select(static alias => $"akka.actor.serializers {{ \"{alias.Key}\" = \"{Refusing}\" }}\n"));
}
