using System.Collections.Immutable;
using System.Globalization;

namespace AkkaKv.Hosting;

/// <summary>The settings that a joining server compares with those of a member, which <c>MEMBER ROSTER</c> returns.</summary>
internal static class SharedSettings
{
    /// <summary>The hash of the configured servers. It matters only until the servers first change.</summary>
    public const string ConfigurationHash = "configuration";

    public const string PeerTls = "tls-between-servers";
    public const string Passwords = "requirepass-or-users-file";

    /// <summary>
    /// Returns the settings by name. Passwords may differ between servers, but a server without any would let every client read the data.
    /// </summary>
    public static ImmutableArray<(string Name, string Value)> Of(KeyValueStoreOptions options) =>
    [
        ("lease", string.Create(CultureInfo.InvariantCulture, $"{options.Lease.TotalMilliseconds}ms")),
        ("count-received", OnOrOff(options.CountReceived)),
        (PeerTls, OnOrOff(options.UsesPeerTls)),
        (Passwords, options.Requirepass.Length > 0 || options.UsersFile.Length > 0 ? "set" : "not set"),
    ];

    /// <summary>Returns the value of <see cref="ConfigurationHash"/>.</summary>
    public static string HashOf(KeyValueStoreOptions options) => $"{options.ConfigurationHash:x16}";

    private static string OnOrOff(bool isOn) => isOn ? "on" : "off";
}
