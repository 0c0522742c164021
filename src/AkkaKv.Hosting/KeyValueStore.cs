using System.ComponentModel;
using System.Runtime.CompilerServices;
using System.Text;
using Akka.Actor;
using Akka.Event;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Polling;
using AkkaKv.Storage;

namespace AkkaKv.Hosting;

/// <summary>
/// One server of a store in this process. Actor systems carry it out, one after the other where a process wants that
/// (<see cref="HostingExtensions.WithKeyValueStore(Akka.Hosting.AkkaConfigurationBuilder, KeyValueStore)"/>); it outlives them.
/// </summary>
public sealed class KeyValueStore : IKeyValueStore, IDisposable
{
    /// <summary>The meter that has the figures of <see cref="Figure.All"/>.</summary>
    public const string MeterName = "AkkaKv";

    /// <summary>
    /// The source of activities: one for each call of <see cref="IKeyValueStore"/>, with the name of its command. Those of writes have
    /// parts: <c>queue</c>, <c>replicate</c>, beside it <c>sync</c> for this server's disk, and <c>apply</c>.
    /// </summary>
    public const string ActivitySourceName = "AkkaKv";

    /// <summary>The source of the same for commands of clients that are connected to this server.</summary>
    public const string ClientActivitySourceName = CommandActivities.SourceName;

    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly Action<Exception>? _onFatal;
    private readonly UserList _firstUsers;
    private readonly LocalClient _client;
    private readonly KeyWatches _watches = new();
    private readonly StoreMeter _meter;
    private StoreOpening? _opening;

    /// <param name="options">Which server it is, and of which store.</param>
    /// <param name="onFatal">
    /// Told why the server cannot go on, if it ever cannot: its data is damaged, its disk failed, an invariant broke. It runs on the thread
    /// that noticed, and may end the process there. Otherwise the actor system ends without a good-bye, and Akka.Hosting stops the
    /// application.
    /// </param>
    /// <exception cref="ConfigurationProblemException">The options cannot be used.</exception>
    public KeyValueStore(KeyValueStoreOptions options, Action<Exception>? onFatal = null)
    {
        Options = options.Check();
        PortGuard = new ClusterPortGuard(options);
        Certificate = options.Tls.Open();
        if (options.AreServersSecure)
            PeerCertificate = new PeerCertificate(Certificate!, [.. options.Servers.Select(static server => server.Host)]);
        View = new ReplicaView(options.Self.Slot);
        View.Changes.Add(_watches);
        _client = new LocalClient(options, View);
        _meter = new StoreMeter(this);
        _onFatal = onFatal;
        _firstUsers = UsersFiles.Read(options);
    }

    public KeyValueStoreOptions Options { get; }

    /// <summary>What can be known of the replica, from any thread.</summary>
    public ReplicaView View { get; }

    internal ClusterPortGuard PortGuard { get; }

    /// <summary>How this server speaks TLS; null when it does not.</summary>
    internal ServerCertificate? Certificate { get; }

    /// <summary>How it does so with other servers; null when they speak in the clear.</summary>
    internal PeerCertificate? PeerCertificate { get; }

    /// <summary>Who may do what: as the cluster says, or the configuration as long as nobody has changed it.</summary>
    public UserList Users => View.State.Users ?? _firstUsers;

    /// <summary>What the gateway counts.</summary>
    public GatewayFigures Gateway { get; } = new();

    /// <summary>Why the server cannot go on; null as long as it can.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Completes when the actor system has ended and the files are closed; another one may have them then.</summary>
    public Task WhenClosed { get; private set; } = Task.CompletedTask;

    /// <summary>
    /// Begins to read what the server remembers. It is done when the actors start at the latest; sooner, a large store is read while the
    /// rest starts.
    /// </summary>
    public void Open()
    {
        PortGuard.InspectData();
        _opening ??= StoreOpening.Begin(
            LocalFiles.In(Options.DataDirectory, EventLoop.IsPortable),
            new StoreOptions
            {
                Server = Options.Self.Slot,
                NewStoreId = new StoreId(Guid.NewGuid()),
                SegmentBytes = Options.LogSegmentSize,
                RetainedSegments = (int)((Options.LogRetention + Options.LogSegmentSize - 1) / Options.LogSegmentSize),
                DiscardDamagedInto = Options.DiscardDamaged ? $"damaged-{DateTime.UtcNow:yyyyMMdd-HHmmss}" : null,
            });
    }

    /// <summary>What is measured, at this moment.</summary>
    public Moment ReadStatistics() => new(View.Status, View.State, View.DiskCounters ?? default, Gateway);

    /// <summary>The former name of <see cref="ReadStatistics"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Moment Look() => ReadStatistics();

    /// <summary>Where the time of writes goes.</summary>
    public WriteTimes WriteTimes { get; } = new() { AreTraced = static () => CommandActivities.HasListeners || LocalClient.IsTraced };

    /// <summary>Nobody measures or watches any more. The server ends with its actor system.</summary>
    public void Dispose()
    {
        _meter.Dispose();
        View.Changes.Remove(_watches);
    }

    /// <inheritdoc/>
    public async Task<byte[]?> GetAsync(string key, CancellationToken cancellation = default)
    {
        var value = await _client.AskAsync("get", [Utf8.GetBytes(key)], cancellation).ConfigureAwait(false);
        return value.IsNull ? null : value.Bytes.ToArray();
    }

    /// <inheritdoc/>
    public Task PutAsync(string key, ReadOnlyMemory<byte> value, TimeSpan? expiresAfter = null, CancellationToken cancellation = default) =>
        _client.AskAsync("set", [Utf8.GetBytes(key), value, .. Expiry(expiresAfter)], cancellation);

    /// <inheritdoc/>
    public async Task<bool> DeleteAsync(string key, CancellationToken cancellation = default) =>
        (await _client.AskAsync("del", [Utf8.GetBytes(key)], cancellation).ConfigureAwait(false)).Integer == 1;

    /// <inheritdoc/>
    public async Task<bool> CompareAndSetAsync(
        string key, byte[]? expected, byte[]? value, TimeSpan? expiresAfter = null, CancellationToken cancellation = default)
    {
        ReadOnlyMemory<byte> name = Utf8.GetBytes(key);
        if (value is null && expected is null)
            return await GetAsync(key, cancellation).ConfigureAwait(false) is null;
        if (value is null)
            return (await _client.AskAsync("delifeq", [name, expected], cancellation).ConfigureAwait(false)).Integer == 1;

        ReadOnlyMemory<byte>[] condition = expected is null ? ["NX"u8.ToArray()] : ["IFEQ"u8.ToArray(), expected];
        var reply = await _client.AskAsync("set", [name, value, .. condition, .. Expiry(expiresAfter)], cancellation).ConfigureAwait(false);
        return !reply.IsNull;
    }

    /// <inheritdoc/>
    public async Task<bool> ExpireAsync(string key, TimeSpan after, CancellationToken cancellation = default) =>
        (await _client.AskAsync("pexpire", [Utf8.GetBytes(key), Milliseconds(after)], cancellation).ConfigureAwait(false)).Integer == 1;

    /// <inheritdoc/>
    public async IAsyncEnumerable<byte[]?> WatchAsync(string key, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        using var watch = _watches.Begin(Utf8.GetBytes(key));
        byte[]? last = null;
        for (var isFirst = true; ; isFirst = false)
        {
            var value = await GetPatientlyAsync(key, cancellation).ConfigureAwait(false);
            if (isFirst || (value is null) != (last is null) || !value.AsSpan().SequenceEqual(last))
                yield return value;
            last = value;
            await watch.ChangedAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>What the server remembers, for the actors of one system.</summary>
    internal StoreOpening OpenFor(ActorSystem system)
    {
        Open();
        var opening = _opening!;
        WhenClosed = CloseAsync();
        return opening;

        async Task CloseAsync()
        {
            await system.WhenTerminated.ConfigureAwait(false);
            await opening.DisposeAsync().ConfigureAwait(false);
            _opening = null;
        }
    }

    internal void Serve(IActorRef replica) => _client.Replica = replica;

    /// <summary>What is in memory is not trusted any more (rule R13), not even to say good-bye.</summary>
    internal void Fail(ActorSystem system, Exception reason)
    {
        Failure ??= reason;
        _onFatal?.Invoke(reason);
        system.Log.Error(reason, "This server of the key-value store cannot go on, and its actor system ends");
        _ = system.Terminate();
    }

    private async Task<byte[]?> GetPatientlyAsync(string key, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await GetAsync(key, cancellation).ConfigureAwait(false);
            }
            catch (KeyValueStoreException e) when (e.IsTransient)
            {
                await Task.Delay(Pause, cancellation).ConfigureAwait(false);
            }
        }
    }

    private static ReadOnlyMemory<byte>[] Expiry(TimeSpan? after) => after is { } time ? ["PX"u8.ToArray(), Milliseconds(time)] : [];

    private static byte[] Milliseconds(TimeSpan time) => Encoding.ASCII.GetBytes($"{(long)time.TotalMilliseconds}");
}
