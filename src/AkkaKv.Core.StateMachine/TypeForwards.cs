using System.Runtime.CompilerServices;
using AkkaKv.Core.State;

// Assemblies that were compiled against 0.4.0 look for this type in this one.
[assembly: TypeForwardedTo(typeof(StoreRegistry))]
