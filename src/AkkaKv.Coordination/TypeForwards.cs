using System.Runtime.CompilerServices;
using AkkaKv.Coordination;

// Assemblies that were compiled against 0.2.0, and their lease-class settings, look for these types in this one.
[assembly: TypeForwardedTo(typeof(AkkaKvLease))]
[assembly: TypeForwardedTo(typeof(AkkaKvLeaseOptions))]
[assembly: TypeForwardedTo(typeof(LeaseHostingExtensions))]
