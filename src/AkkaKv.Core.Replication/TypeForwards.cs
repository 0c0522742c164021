using System.Runtime.CompilerServices;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

// Assemblies that were compiled against 0.4.0 look for these types in this one.
[assembly: TypeForwardedTo(typeof(DiskRoom))]
[assembly: TypeForwardedTo(typeof(Divergence))]
[assembly: TypeForwardedTo(typeof(PeerCondition))]
[assembly: TypeForwardedTo(typeof(PeerStatus))]
[assembly: TypeForwardedTo(typeof(ReadMode))]
[assembly: TypeForwardedTo(typeof(StoreMode))]
[assembly: TypeForwardedTo(typeof(WriteTimes))]
