using AkkaKv.Core.Access;

namespace AkkaKv.Core.Operations.Legacy;

/// <summary>The permissions for the keys of an index without <see cref="Features.ChecksReachInOneSelector"/>.</summary>
internal static class LegacyReach
{
    /// <summary>Each prefix and each right may come from another selector, whichever commands that allows.</summary>
    public static bool IsAllowed(User user, KeyReach reach) => reach.Prefixes.All(prefix =>
        user.MayAccessAll(prefix, reach.Rights & KeyRights.Read) && user.MayAccessAll(prefix, reach.Rights & KeyRights.Write));
}
