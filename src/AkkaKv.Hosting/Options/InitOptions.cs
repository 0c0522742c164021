namespace AkkaKv.Hosting;

/// <summary>How <see cref="KeyValueStore.InitAsync"/> creates a cluster.</summary>
public sealed record InitOptions
{
    /// <summary>
    /// Whether to create the cluster although an existing store lists one of its servers, or an address in
    /// <see cref="KeyValueStoreOptions.Join"/> does not answer. If the cluster exists, this confirms it: it no longer stops serving for
    /// such a store, and serves again if it has.
    /// </summary>
    public bool Force { get; init; }

    /// <summary>How long to wait for servers that are still starting. It may be infinite.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>An ACL user that may run <c>MEMBER</c>.</summary>
    public string User { get; init; } = "default";

    /// <summary>The user's password; null for this server's <see cref="KeyValueStoreOptions.Requirepass"/>, if any.</summary>
    public string? Password { get; init; }

    /// <summary>Omits the password.</summary>
    public override string ToString() => $"force {Force}, timeout {Timeout}, user {User}";
}
