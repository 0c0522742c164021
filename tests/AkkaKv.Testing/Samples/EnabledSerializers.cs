namespace AkkaKv.Testing;

/// <summary>The Akka.NET serializers that a message to the cluster port may reach. Another one must be reviewed first.</summary>
internal static class EnabledSerializers
{
    /// <summary>The keys in <c>akka.actor.serializers</c>, in alphabetical order.</summary>
    public static IReadOnlyList<string> Names { get; } = ["akka-cluster", "akka-containers", "akka-singleton", "bytes"];
}
