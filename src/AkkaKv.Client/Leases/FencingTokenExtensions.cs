using Akka.Actor;

namespace AkkaKv.Coordination;

/// <summary>Gives an actor the fencing token of the lease that protects it.</summary>
public static class FencingTokenExtensions
{
    /// <summary>
    /// Returns the token of the lease under which a cluster singleton, a shard's entity or one of their descendants was started. It stays
    /// the same for the actor's life, also after the lease is lost, and every later holder of the lease has a greater one.
    /// </summary>
    /// <exception cref="InvalidOperationException">No <see cref="AkkaKvLease"/> protects the actor.</exception>
    public static long GetFencingToken(this IActorContext context) => SystemLeases.Get(context.System).TokenOf(context.Self);
}
