using System.Net;
using AkkaKv.Storage;

namespace AkkaKv.Hosting;

/// <summary>Decides whether a server may expose its cluster ports without TLS when <c>insecure-cluster</c> does not allow it.</summary>
internal sealed class ClusterPortGuard(KeyValueStoreOptions options)
{
    private const string Setting = "akkakv.insecure-cluster";

    private bool? _isExempt;

    /// <summary>The warning to log at every start of a server that runs only because of its exemption; otherwise null.</summary>
    public string? Warning => _isExempt == true
        ? $"INSECURE CLUSTER: {Problem}. This server starts only because its data comes from a release without {Setting}. {Remedy}"
        : null;

    private static string Remedy =>
        "Give the servers certificates (akkakv.tls), or set insecure-cluster = on if only the servers can reach these ports";

    private string Problem => $"anyone who can reach {Bound(options.Self.ClusterPort)} or {Bound(options.Self.StreamPort)}"
        + $"{(options.Self.BindHost is null ? "" : " (bind-host)")} can read and change all data";

    private bool IsConfigured => options.InsecureCluster || options.UsesPeerTls;

    private bool IsExposed => !IsConfigured && !IPAddress.IsLoopback(options.Self.ResolveEndpoint(options.Self.ClusterPort).Address);

    /// <summary>Inspects the data directory once. That must happen before the storage is opened, which locks it.</summary>
    public void InspectData()
    {
        if (_isExempt is not null) return;
        var files = LocalFiles.In(options.DataDirectory);
        if (IsConfigured) InsecureClusterExemption.Revoke(files);
        _isExempt = IsExposed && InsecureClusterExemption.TryClaim(files);
    }

    /// <exception cref="ConfigurationProblemException">The ports are exposed, and the data is not exempt.</exception>
    public void Enforce()
    {
        if (!IsExposed) return;
        InspectData();
        if (_isExempt == false) throw ConfigurationProblemException.ForKey(Setting, $"{Problem}. {Remedy}");
    }

    private string Bound(int port) => ServerEndpoint.Format(options.Self.BindHost ?? options.Self.Host, port);
}
