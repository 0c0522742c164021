namespace AkkaKv.Core;

/// <summary>An operator's request that the replica take part in a bootstrap, or keep the store that it has (R15).</summary>
/// <param name="IsForced">True to overrule the claims of other stores.</param>
/// <param name="Done">Called on any thread with the reason for a refusal, or with null.</param>
internal sealed record InitStore(bool IsForced, Action<string?> Done);
