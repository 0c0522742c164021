using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tracking;

/// <summary>The CLIENT TRACKING options and state of one client. Its processor changes them; any thread reads them.</summary>
internal sealed class Tracker(TrackedKeys keys, ClientState client) : IReadObserver
{
    /// <summary>
    /// The approximate maximum of keys tracked for one script or transaction. Beyond it, all of the client's keys are invalidated.
    /// </summary>
    private const int KeysPerCommandMax = 16_384;

    private static readonly OwnedRequest Request = new("client", "tracking"u8.ToArray());

    private volatile ClientState? _client = client;

    /// <summary>The last user that <see cref="Authorize"/> has allowed the prefixes.</summary>
    private volatile User? _allowedUser;
    private int _keysOfCommand;

    /// <summary>The client; null after tracking is turned off, although the table may still refer to this tracker.</summary>
    public ClientState? Client => _client;

    /// <summary>BCAST: the client is notified of all keys that match its <see cref="Prefixes"/>, whether or not it has read them.</summary>
    public bool IsBroadcast { get; init; }

    /// <summary>OPTIN: a read is tracked only after CLIENT CACHING YES.</summary>
    public bool IsOptIn { get; init; }

    /// <summary>OPTOUT: a read is tracked unless it follows CLIENT CACHING NO.</summary>
    public bool IsOptOut { get; init; }

    /// <summary>NOLOOP: the client is not notified of its own writes.</summary>
    public bool SkipsOwn { get; init; }

    /// <summary>The ID of the client that receives the invalidations instead; 0 for no redirection.</summary>
    public long Redirect { get; init; }

    public byte[][] Prefixes
    {
        get;
        init
        {
            field = value;
            Bytes = BytesOf(value);
        }
    } = [];

    /// <summary>The memory of the <see cref="Prefixes"/>.</summary>
    public long Bytes { get; private init; }

    /// <summary>The CLIENT CACHING setting for the next command; null if there is none.</summary>
    public bool? Caching { get; set; }

    /// <summary>True once the client has been notified that its redirection target is gone.</summary>
    public bool IsRedirectBroken { get; set; }

    /// <summary>True if the keys of the next read are tracked.</summary>
    public bool TracksNextRead => !IsBroadcast && (IsOptIn ? Caching == true : Caching != false);

    /// <summary>Returns the memory of prefixes, of which the tracker and the table each have a copy.</summary>
    public static long BytesOf(IEnumerable<byte[]> prefixes) =>
        prefixes.Sum(static prefix => Subscriptions.EntryBytes + (2L * prefix.Length));

    /// <summary>Returns null if a user may have tracking on. Its prefixes reach keys that it does not name (rule R39).</summary>
    public static Denial? Authorize(User user, byte[][] prefixes) =>
        user.Authorize(CommandTable.Tracking, Request.Arguments, new KeyReach(prefixes));

    /// <summary>
    /// Returns true if the server's current users allow the client to learn that some keys have changed. This is decided for each message,
    /// because one that is redirected does not pass the client's own checks.
    /// </summary>
    public bool MayLearnOf(byte[][] changed)
    {
        if (_client?.Authentication.FindLatestUser() is not { } user)
            return false;
        if (user.IsUnrestricted)
            return true;
        if (!ReferenceEquals(user, _allowedUser) && Authorize(user, Prefixes) is not null)
            return false;
        _allowedUser = user;
        return IsBroadcast || Array.TrueForAll(changed, key => user.MayKnowOf(key));
    }

    /// <summary>Returns true if the client made this change itself and has set NOLOOP.</summary>
    public bool IsOwn(in KeyChange change) => SkipsOwn && _client?.IsOrigin(change.Origin) == true;

    /// <summary>Resets the per-command state, after a command has completed or been submitted.</summary>
    public void EndCommand()
    {
        Caching = null;
        _keysOfCommand = 0;
    }

    /// <inheritdoc cref="TrackedKeys.Track"/>
    public void Track(Operation operation, RequestArguments arguments) => keys.Track(this, operation, arguments);

    /// <summary>Tracks a read by a script or transaction. Runs on the thread that executes it, so it delays applying the log.</summary>
    public void OnRead(Operation operation, RequestArguments arguments)
    {
        if (_client is null || _keysOfCommand > KeysPerCommandMax)
            return;
        _keysOfCommand += arguments.Count;
        if (_keysOfCommand <= KeysPerCommandMax)
            keys.Track(this, operation, arguments);
        else
            keys.InvalidateAll(this);
    }

    /// <summary>Stops tracking. The table may refer to this tracker for long, so the tracker drops its reference to the client.</summary>
    public void Stop()
    {
        _client = null;
        keys.End(this);
    }
}
