using System.Globalization;
using Akka.Actor.Setup;
using Akka.Hosting;
using Akka.Hosting.Coordination;
using AkkaKv.Client;
using AkkaKv.Hosting;
using StackExchange.Redis;

namespace AkkaKv.Coordination;

/// <summary>
/// Configures <see cref="AkkaKvLease"/>. Pass it to <see cref="LeaseHostingExtensions.WithAkkaKvLease"/>, and as the
/// <c>LeaseImplementation</c> of singletons, shard regions and the lease-majority strategy.
/// </summary>
public sealed class AkkaKvLeaseOptions : LeaseOptionBase
{
    internal const string DefaultKeyPrefix = "akkakv:lease:";

    /// <inheritdoc/>
    public override string ConfigPath => "akka.coordination.lease.akkakv";

    /// <inheritdoc/>
    public override Type Class => typeof(AkkaKvLease);

    /// <summary>
    /// The servers of a separate cluster in the format of StackExchange.Redis, such as <c>kv1,kv2,kv3:6380,password=x,ssl=true</c>.
    /// If null, the lease uses the server that is embedded in the actor system.
    /// </summary>
    public string? ConnectionString { get; init; }

    /// <summary>Sets what a connection string cannot, such as a private CA or a client certificate. Called for each server.</summary>
    public Action<ConfigurationOptions>? ConfigureConnection { get; init; }

    /// <summary>The text before a lease's name in its key.</summary>
    public string KeyPrefix { get; init; } = DefaultKeyPrefix;

    /// <summary>How long the lease of a crashed node remains taken. Its holder gives it up after three quarters of this time.</summary>
    public TimeSpan HeartbeatTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>The time between renewals, less than half of <see cref="HeartbeatTimeout"/>; null for a fifth of it.</summary>
    public TimeSpan? HeartbeatInterval { get; init; }

    /// <summary>How long an acquisition or a release is retried before it fails. It should exceed the store's failover time.</summary>
    public TimeSpan OperationTimeout { get; init; } = TimeSpan.FromSeconds(10);

    private TimeSpan Interval => HeartbeatInterval ?? HeartbeatTimeout / 5;

    /// <inheritdoc/>
    /// <exception cref="ArgumentException">An option is invalid, or the builder has other lease options already.</exception>
    public override void Apply(AkkaConfigurationBuilder builder, Setup? setup = null)
    {
        var interval = Interval;
        ArgumentOutOfRangeException.ThrowIfLessThan(HeartbeatTimeout, LockOptions.DurationMin);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(HeartbeatTimeout, LockOptions.DurationMax);
        ArgumentOutOfRangeException.ThrowIfLessThan(interval, TimeSpan.FromMilliseconds(1), nameof(HeartbeatInterval));
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(interval, HeartbeatTimeout / 2, nameof(HeartbeatInterval));
        ArgumentOutOfRangeException.ThrowIfLessThan(OperationTimeout, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(OperationTimeout, KeyValueClientOptions.OperationTimeoutMax);
        if (ConnectionString is not null)
            ConnectionOptions.Parse(ConnectionString);
        if (builder.Setups.OfType<LeaseSetup>().FirstOrDefault() is { } earlier && FindDifference(earlier.Options) is { } option)
        {
            throw new ArgumentException(
                $"The actor system has AkkaKvLeaseOptions with another {option} already. All its leases share one set of options: pass the "
                + "same to WithAkkaKvLease and to each LeaseImplementation.");
        }

        builder.AddSetup(new LeaseSetup(this));
        builder.AddHocon(
            string.Create(CultureInfo.InvariantCulture, $$"""
                {{ConfigPath}} {
                  lease-class = "{{Class.FullName}}, {{Class.Assembly.GetName().Name}}"
                  heartbeat-timeout = {{(long)HeartbeatTimeout.TotalMilliseconds}}ms
                  heartbeat-interval = {{(long)interval.TotalMilliseconds}}ms
                  lease-operation-timeout = {{(long)OperationTimeout.TotalMilliseconds}}ms
                }
                """),
            HoconAddMode.Append);
    }

    /// <summary>Returns the name of an option that differs; null if there is none. Values may contain a password.</summary>
    private string? FindDifference(AkkaKvLeaseOptions other) =>
        ConnectionString != other.ConnectionString ? nameof(ConnectionString)
        : !Equals(ConfigureConnection?.Method, other.ConfigureConnection?.Method) ? nameof(ConfigureConnection)
        : KeyPrefix != other.KeyPrefix ? nameof(KeyPrefix)
        : HeartbeatTimeout != other.HeartbeatTimeout ? nameof(HeartbeatTimeout)
        : Interval != other.Interval ? nameof(HeartbeatInterval)
        : OperationTimeout != other.OperationTimeout ? nameof(OperationTimeout)
        : null;
}

/// <summary>Carries the options past the configuration, which may be logged and must not contain a password.</summary>
internal sealed class LeaseSetup(AkkaKvLeaseOptions options) : Setup
{
    public AkkaKvLeaseOptions Options => options;
}
