namespace AkkaKv.Core.Replication;

/// <summary>How a store relates to the server that it claims. The numbers are sent between servers, and stored.</summary>
internal enum ClaimKind : byte
{
    /// <summary>The store's roster lists the server's address.</summary>
    Member = 1,

    /// <summary>The store is a shard, and its directory lists the server's address for another shard.</summary>
    Shard = 2,

    /// <summary>The store answers at an address that the server was told to join.</summary>
    Join = 3,
}

/// <summary>Authenticated evidence that a server's address belongs to a store that exists already (R15).</summary>
/// <param name="Kind">What the evidence is.</param>
/// <param name="Claimant">The client address of the server that has shown it, or only its host, or empty if neither is known.</param>
/// <param name="Cluster">The cluster that is expected at the address; none if the claimant does not say.</param>
/// <param name="IsProven">
/// Whether that cluster has really had a server at the address. If not, the address may be an operator's typing error.
/// </param>
internal sealed record Claim(ClaimKind Kind, string Claimant, ClusterId Cluster, bool IsProven)
{
    /// <summary>The arguments of <c>akkakv serve</c> that make the server a member of the expected cluster.</summary>
    public string JoinArguments => NamesMember ? $"--join {Claimant}" : "--join HOST:PORT";

    /// <summary>Whether the claimant is the client address of a member of the expected cluster.</summary>
    public bool NamesMember => Kind == ClaimKind.Member && Cluster != ClusterId.None && Claimant.Length > 0;

    public override string ToString() => Describe("it");

    /// <param name="claimed">The words for the server that is claimed.</param>
    public string Describe(string claimed)
    {
        var cluster = Cluster == ClusterId.None ? "an existing cluster" : $"cluster {Cluster}";
        return Kind switch
        {
            ClaimKind.Member when Claimant.Length == 0 => $"another server lists {claimed} as a member of {cluster}",
            ClaimKind.Member => $"the server at {Claimant} lists {claimed} as a member of {cluster}",
            ClaimKind.Shard => $"the shard at {Claimant} lists {claimed} as a server of another shard ({cluster})",
            _ => $"{cluster} exists at {Claimant}",
        };
    }
}
