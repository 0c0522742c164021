using System.Security.Cryptography;
using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors;

/// <summary>
/// A server's leader. While it leads, it replicates entries to every replica, including its own server's, and commits them. It leads when
/// the <see cref="LeaderSingleton"/> runs on this server, or as a standby while the singleton's server is sick. Turns messages into calls
/// on the pure <see cref="LeaderInstance"/> and executes the results, batched as in <see cref="KeyValueActor"/>.
/// </summary>
/// <remarks>
/// Each request and reply carries its epoch and index, so a late reply still counts. Akka.NET's <c>Ask</c> would drop late replies, and two
/// Asks to one replica have different senders, so their order is not guaranteed (hazard H30). Safety does not depend on the singleton being
/// unique: epochs and majorities make a second leader harmless.
/// </remarks>
internal sealed class LeaderActor : ReplicationShell
{
    private readonly LeaderInstance _leader;

    /// <summary>Use <see cref="Props"/>. The constructor is public only because Akka.NET requires it.</summary>
    public LeaderActor(ReplicaOptions options)
        : base(options, Part.Leader)
    {
        _leader = LeaderStore.NewLeader(
            options.Replication, BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)), new ClusterId(Guid.NewGuid()), options.Clock);
    }

    /// <summary>The server shuts down. The leader steps down, notifies all replicas and stops (rule R16).</summary>
    public sealed record StandDown
    {
        public static readonly StandDown Instance = new();
    }

    /// <summary>The cluster singleton has started or stopped on this server.</summary>
    public sealed record SingletonMoved(bool IsHere);

    /// <summary>The number of servers that the singleton would move to before this one.</summary>
    public sealed record RankChanged(int Rank);

    public static Props Props(ReplicaOptions options) =>
        Akka.Actor.Props.Create(() => new LeaderActor(options)).WithDispatcher(ReplicationThread.Dispatcher);

    /// <inheritdoc/>
    protected override void PreStart()
    {
        Peers.SetLocal(Part.Leader, Self);
        _leader.Tick();
        ExecuteReady();
    }

    /// <inheritdoc/>
    protected override void PostStop() => Peers.SetLocal(Part.Leader, ActorRefs.Nobody);

    private protected override void Handle(object message)
    {
        switch (message)
        {
            case PeerMessage peer:
                _leader.Step(peer.From, peer.Message);
                peer.Message.Release();
                RequestFlush();
                break;
            case Flush:
                _leader.Flush();
                ExecuteReady();
                break;
            case Tick:
                _leader.Tick();
                ExecuteReady();
                break;
            case SingletonMoved moved:
                _leader.OnSingleton(moved.IsHere);
                RequestFlush();
                break;
            case RankChanged changed:
                _leader.OnRank(changed.Rank);
                break;
            case StandDown:
                _leader.StandDown();
                ExecuteReady();
                Context.Stop(Self);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void ExecuteReady()
    {
        Send(_leader.Ready.Send);
        NoticeLog.Write(Log, Options.Peers.Roster, _leader.Ready.Notices);
        _leader.Ready.Clear();
        LogMemory.Bytes = _leader.LogBytes;
        TickAt(_leader.NextWake);
    }
}
