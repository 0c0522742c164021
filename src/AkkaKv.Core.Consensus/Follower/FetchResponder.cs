using System.Collections.Immutable;

namespace AkkaKv.Core.Replication;

/// <summary>Serves the leader's requests for entries that another replica lacks (R4), from memory or from disk.</summary>
internal sealed class FetchResponder(ConsensusSettings settings, Ready ready, Acceptor acceptor, ReplicaLog log)
{
    /// <summary>The requests that wait for an <see cref="Effect.ReadLog"/>, by its ticket.</summary>
    private readonly SortedDictionary<long, Message.Fetch> _fetches = [];

    private long _fetchTicket;

    public void OnFetch(Message.Fetch fetch)
    {
        if (!acceptor.Accepts(fetch)) return;
        var bytesMax = Math.Min(fetch.BytesMax, settings.MessageBytes);
        if (log.Base.Index <= fetch.After && fetch.After < log.Last.Index)
        {
            SendFetched(fetch, log.PositionOf(fetch.After), log.Read(fetch.After, bytesMax));
        }
        else if (fetch.After < log.Last.Index)
        {
            _fetches.Add(++_fetchTicket, fetch);
            ready.Effects.Add(new Effect.ReadLog(_fetchTicket, fetch.After, bytesMax));
        }
    }

    /// <summary>See <see cref="Follower.OnLogRead"/>.</summary>
    public void OnLogRead(long ticket, LogPosition previous, ImmutableArray<Entry> entries)
    {
        if (!_fetches.Remove(ticket, out var fetch) || fetch.Epoch != acceptor.Promised) return;
        if (entries.IsEmpty || previous.Index != fetch.After) SendFetchMissed(fetch);
        else SendFetched(fetch, previous, entries);
    }

    private void SendFetched(Message.Fetch fetch, LogPosition previous, ImmutableArray<Entry> entries)
    {
        var known = (int)Math.Clamp(fetch.UpTo - fetch.After, 0, entries.Length);
        ready.ToLeader(fetch.Epoch.Leader, new Message.Fetched(fetch.Epoch, fetch.For, previous, entries[..known]));
    }

    private void SendFetchMissed(Message.Fetch fetch) =>
        ready.ToLeader(fetch.Epoch.Leader, new Message.FetchMissed(fetch.Epoch, fetch.For, fetch.After));
}
