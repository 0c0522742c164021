using Akka.Event;
using AkkaKv.Core.Replication;

namespace AkkaKv.Hosting;

/// <summary>
/// Adds to the roster what a server has taken from its own configuration (see <see cref="OwnAddress"/>), so that the other servers and
/// their clients learn it.
/// </summary>
internal static class AddressPublisher
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Runs until the roster has another address for the server than at its start, or the cluster refuses the address.</summary>
    public static async Task RunAsync(KeyValueStore store, ILoggingAdapter log, Task stopped)
    {
        var self = store.Options.Self;
        if (store.Options.StoredRoster?.Find(self.Ordinal) is not { } listed) return;
        if (RosterAddress.Differences(self, listed.ToEndpoint()) is not [_, ..] keys) return;
        var added = RosterAddress.Describe(self, keys);
        log.Info("This server uses {0} from its configuration, and tells the cluster once it is ready and no change is in progress", added);

        var channel = new LocalMemberChannel(store);
        var (goal, cancellation) = (MemberGoal.Replace(self.Id, self), CancellationToken.None);
        while (!stopped.IsCompleted && await channel.ListAsync(cancellation).ConfigureAwait(false) is var listing
            && listing.Find(self.Id)?.Address == listed.Address)
        {
            try
            {
                // Each roster begins an epoch, which would restart the snapshot transfer to a learner.
                if (listing.IsReady && store.Servers.Roster.IsStable && goal.Plan(listing, out _) is { } members)
                    await channel.RequestAsync(new MembershipChange(listing.Version, members), cancellation).ConfigureAwait(false);
            }
            catch (KeyValueStoreException refusal) when (!refusal.IsTransient && !refusal.IsUncertain)
            {
                log.Warning("The cluster refuses {0} for this server, so only this server knows of it: {1}", added, refusal.Message);
                return;
            }
            catch (KeyValueStoreException)
            {
                // The request names the roster's version, so it can be repeated.
            }

            await Task.Delay(RetryInterval, cancellation).ConfigureAwait(false);
        }
    }
}
