using System.Runtime.CompilerServices;
using AkkaKv.Hosting;

// Assemblies that were compiled against 0.2.0 or earlier look for these types in this one.
[assembly: TypeForwardedTo(typeof(CommandArgument))]
[assembly: TypeForwardedTo(typeof(CommandExtensions))]
[assembly: TypeForwardedTo(typeof(CommandReply))]
[assembly: TypeForwardedTo(typeof(CommandReplyKind))]
[assembly: TypeForwardedTo(typeof(ICommandExecutor))]
[assembly: TypeForwardedTo(typeof(IKeyValueStore))]
[assembly: TypeForwardedTo(typeof(KeyValueBatch))]
[assembly: TypeForwardedTo(typeof(KeyValueLock))]
[assembly: TypeForwardedTo(typeof(KeyValueStoreException))]
[assembly: TypeForwardedTo(typeof(KeyValueStoreExtensions))]
[assembly: TypeForwardedTo(typeof(LockExtensions))]
[assembly: TypeForwardedTo(typeof(LockOptions))]
