using Akka.Hosting;

namespace AkkaKv.Coordination;

/// <summary>Adds the AkkaKv lease to an application that uses Akka.Hosting.</summary>
public static class LeaseHostingExtensions
{
    /// <summary>Makes <see cref="AkkaKvLease"/> available to everything that names these options as its lease implementation.</summary>
    /// <exception cref="ArgumentException">An option is invalid, or an earlier call had other options.</exception>
    public static AkkaConfigurationBuilder WithAkkaKvLease(this AkkaConfigurationBuilder akka, AkkaKvLeaseOptions options)
    {
        options.Apply(akka);
        return akka;
    }
}
