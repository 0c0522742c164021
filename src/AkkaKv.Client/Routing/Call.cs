using System.Diagnostics;
using System.Globalization;
using AkkaKv.Hosting;

namespace AkkaKv.Client;

/// <summary>The attempts of one call so far, and the error that they add up to.</summary>
internal sealed class Call(Request request, TimeSpan timeout)
{
    private readonly List<RemoteServer> _tried = [];
    private readonly OrderedDictionary<RemoteServer, string> _causes = [];
    private long _startedAt = Stopwatch.GetTimestamp();
    private int _refusedLogins;
    private int _unknownOutcomes;

    public Request Request => request;

    /// <summary>The slot of the request, or the one that a redirection has named.</summary>
    public int? Slot { get; private set; } = request.Slot;

    /// <summary>The servers of the current round. Each is tried once before any is tried again.</summary>
    public IReadOnlyList<RemoteServer> Tried => _tried;

    public bool IsOverdue => Stopwatch.GetElapsedTime(_startedAt) >= timeout;

    /// <summary>
    /// How long the next attempt waits for its reply. One that cannot be repeated gets all the time that is left. Others leave a silent
    /// server early, but twice as late each time, in case the command is slow. No attempt is cut short because it is the last.
    /// </summary>
    public TimeSpan ReplyWait
    {
        get
        {
            var shortest = Math.Min(ServerConnection.ReplyTimeout.Ticks, timeout.Ticks);
            var left = TimeLeft.Ticks;
            var wanted = request.IsRepeatable ? Math.Min(left, shortest << Math.Min(_unknownOutcomes, 20)) : left;
            return TimeSpan.FromTicks(Math.Max(shortest, wanted));
        }
    }

    /// <summary>What went wrong at each server; null if no attempt has failed.</summary>
    public string? Causes => _causes.Count == 0 ? null : string.Join("; ", _causes.Select(static cause => $"{cause.Key}: {cause.Value}"));

    private TimeSpan TimeLeft => timeout - Stopwatch.GetElapsedTime(_startedAt);

    private bool MayHaveEffect => _unknownOutcomes > 0 && !request.IsRead;

    public void RestartTimeout() => _startedAt = Stopwatch.GetTimestamp();

    /// <summary>Records an attempt that has no reply for the caller.</summary>
    /// <exception cref="KeyValueStoreException">The command must not be sent again.</exception>
    public void Record(RemoteServer server, Outcome outcome)
    {
        _tried.Add(server);
        switch (outcome)
        {
            case Outcome.Rejected rejected when !MayHaveEffect:
                throw KeyValueStoreException.FromError(rejected.Error);
            case Outcome.Rejected rejected:
                throw KeyValueStoreException.FromError($"UNCERTAIN an attempt had no reply, and the next failed with {rejected.Error}");
            case Outcome.Unknown unknown when !request.IsRepeatable:
                throw KeyValueStoreException.FromError($"{unknown.Error} ({server})");
            case Outcome.Unknown unknown:
                _unknownOutcomes++;
                _causes[server] = unknown.Error["UNCERTAIN".Length..].TrimStart();
                break;
            case Outcome.NotExecuted failure:
                _refusedLogins += failure.IsLoginRefused ? 1 : 0;
                _causes[server] = failure.Cause;
                break;
            case Outcome.Moved moved:
                Slot = moved.Slot;
                _causes[server] = $"the slot is at {Topology.Format(moved.Target)}";
                break;
        }
    }

    /// <summary>Called when all servers have been tried.</summary>
    /// <exception cref="KeyValueStoreException">All of them have refused the login, so another round is pointless.</exception>
    public void EndRound()
    {
        if (_refusedLogins == _tried.Count && !MayHaveEffect)
            throw new KeyValueStoreException($"NOAUTH the login has failed; check the user, the password and the certificates ({Causes})");
        _refusedLogins = 0;
        _tried.Clear();
    }

    public KeyValueStoreException TimedOut() =>
        Failure(string.Create(CultureInfo.InvariantCulture, $"no server has completed the command within {timeout.TotalSeconds} s"));

    public KeyValueStoreException Failure(string reason) => KeyValueStoreException.FromError(
        (MayHaveEffect ? $"UNCERTAIN {reason}; it may or may not take effect" : $"TRYAGAIN {reason}; it had no effect")
        + (Causes is { } causes ? $" ({causes})" : ""));
}
