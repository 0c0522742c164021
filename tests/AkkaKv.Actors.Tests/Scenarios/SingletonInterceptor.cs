using System.Text;
using Akka.Actor;
using Akka.TestKit;
using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors.Tests.Scenarios;

/// <summary>
/// Sits between the replicas and the leader singleton. Copies each message for the singleton to a test probe, and can hold back the
/// followers' acknowledgements.
/// </summary>
internal sealed class SingletonInterceptor : MinimalActorRef
{
    private readonly Lock _lock = new();
    private readonly List<PeerMessage> _held = [];
    private readonly InProcessCluster.Server _host;
    private readonly int _replicaCount;
    private readonly IActorRef _singleton;
    private readonly TestProbe _probe;
    private readonly LogIndex _initialLastIndex;
    private bool _isHolding;

    /// <param name="host">The server on which the singleton runs.</param>
    /// <param name="replicaCount">The number of servers.</param>
    /// <param name="probe">Receives the copies.</param>
    public SingletonInterceptor(InProcessCluster.Server host, int replicaCount, TestProbe probe)
    {
        (_host, _replicaCount, _probe) = (host, replicaCount, probe);
        _singleton = host.Peers[host.Id, Part.Leader];
        _initialLastIndex = host.View.Status.Last.Index;
        host.Peers.SetLocal(Part.Leader, this);
    }

    public override ActorPath Path => _singleton.Path / "interceptor";

    public override IActorRefProvider Provider => ((ExtendedActorSystem)_host.System).Provider;

    public void HoldFollowerAcknowledgements()
    {
        lock (_lock)
            _isHolding = true;
    }

    /// <summary>Delivers the held acknowledgements in their original order, and stops holding.</summary>
    public void ReleaseAcknowledgements()
    {
        lock (_lock)
        {
            _isHolding = false;
            _held.ForEach(message => _singleton.Tell(message, ActorRefs.NoSender));
            _held.Clear();
        }
    }

    /// <summary>Waits until a server forwards a write of the given value, skipping all other messages.</summary>
    public async Task ExpectForwardedWriteAsync(string value, InProcessCluster.Server from) =>
        await _probe.FishForMessageAsync<PeerMessage>(peer => peer.From == from.Id
            && peer.Message is Message.Forward forward
            && forward.Requests.Span.IndexOf(Encoding.UTF8.GetBytes(value)) >= 0);

    /// <summary>Waits until all replicas have acknowledged the same log index, appended since interception began.</summary>
    public async Task ExpectAllReplicasToAcknowledgeAsync()
    {
        var matches = new LogIndex[_replicaCount];
        await _probe.FishForMessageAsync<PeerMessage>(peer =>
        {
            matches[peer.From.Ordinal] = AcknowledgedIndex(peer.Message) ?? matches[peer.From.Ordinal];
            return matches.All(match => match > _initialLastIndex && match == matches[0]);
        });
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        var peer = (PeerMessage)message;
        peer.Message.Retain(); // The probe reads it later.
        lock (_lock)
        {
            if (_isHolding && peer.From != _host.Id && AcknowledgedIndex(peer.Message) is not null)
            {
                _held.Add(peer);

                // The followers still answer heartbeats, without the new entries. Otherwise a standby would take over and commit them.
                if (peer.Message is Message.HeartbeatAcknowledged reply)
                {
                    var withoutEntries = reply with { Match = _initialLastIndex, Received = _initialLastIndex };
                    _singleton.Tell(new PeerMessage(peer.From, peer.Sender, withoutEntries), sender);
                }
            }
            else
            {
                _singleton.Tell(peer, sender);
            }
        }

        _probe.Ref.Tell(peer, ActorRefs.NoSender);
    }

    /// <summary>Heartbeat replies also report a replica's durable index, so they count as acknowledgements.</summary>
    private static LogIndex? AcknowledgedIndex(Message message) => message switch
    {
        Message.Acknowledged acknowledged => acknowledged.Match,
        Message.HeartbeatAcknowledged acknowledged => acknowledged.Match,
        _ => null,
    };
}
