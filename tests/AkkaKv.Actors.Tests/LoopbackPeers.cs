using AkkaKv.Core;

namespace AkkaKv.Actors.Tests;

/// <summary>Creates the addresses of configured servers on 127.0.0.1.</summary>
internal static class LoopbackPeers
{
    public static PeerAddresses Of(int count, Func<int, int>? clusterPort = null, Func<int, int>? streamPort = null) => new(
        Roster.Configured(count),
        member => new PeerAddress(
            member.Ordinal, member.Id, "127.0.0.1", clusterPort?.Invoke(member.Ordinal.Ordinal) ?? 1,
            streamPort?.Invoke(member.Ordinal.Ordinal) ?? 1));
}
