using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors;

/// <summary>Executes a replica's notices about the roster: it redirects the streams, stores the roster, and notifies the host.</summary>
internal sealed class RosterFollower(ReplicaOptions options, PeerDirectory peers, ILoggingAdapter log)
{
    private Roster _committed = options.Replication.Roster;

    /// <returns>True if the roster has changed.</returns>
    public bool TryFollow(List<Notice> notices)
    {
        var hasChanged = false;
        foreach (var notice in notices)
        {
            if (notice is Notice.RosterChanged changed)
            {
                OnChanged(changed);
                hasChanged = true;
            }
            else if (notice is Notice.Removed)
            {
                // The roster file is written first, because it makes the next start refuse this directory.
                options.Storage.Rosters.Attempted.ContinueWith(_ => options.OnRemoved?.Invoke(), TaskScheduler.Default);
            }
        }

        return hasChanged;
    }

    private void OnChanged(Notice.RosterChanged changed)
    {
        options.Peers.Update(changed.Newest);
        peers.FollowAddresses();
        if (changed.Committed.Version <= _committed.Version) return;
        NoticeLog.WriteRoster(log, options.Replication.Self, before: _committed, changed.Committed, options.OwnAddress);
        _committed = changed.Committed;
        options.Storage.Rosters.Write(_committed, log);
        options.OnRosterCommitted?.Invoke(_committed);
    }
}
