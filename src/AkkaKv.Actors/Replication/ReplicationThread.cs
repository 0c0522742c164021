using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>
/// The thread on which a server's replica and leader run, and which waits for the streams of the other servers. What arrives is carried
/// out where it arrived, and what is to be said is written to its socket by who says it: a message between two servers wakes one thread.
/// Nothing else that a server does can hold it up.
/// </summary>
internal sealed class ReplicationThread : IExtension, IDisposable
{
    /// <summary>The dispatcher of the actors that run here, defined in hocon/akka.conf.</summary>
    public const string Dispatcher = "akka.actor.replication-dispatcher";

    private static readonly TimeSpan EndLimit = TimeSpan.FromSeconds(5);

    private readonly ReplicationLoop _loop = new();
    private readonly ActorTurns _turns;
    private readonly ActorSystem _system;
    private PeerRefs? _peers;

    private ReplicationThread(ActorSystem system)
    {
        _system = system;
        _turns = new ActorTurns(_loop, system.Log);
        system.RegisterOnTermination(Dispose);
    }

    /// <summary>That of an actor system, which has one when somebody asks for it.</summary>
    public static ReplicationThread Of(ActorSystem system) => system.WithExtension<ReplicationThread, Provider>();

    /// <summary>References to the parts of all servers. The first one who asks says which servers there are.</summary>
    public PeerRefs Peers(ReplicaOptions options)
    {
        if (_peers is not null)
            return _peers;
        _peers = new PeerRefs(_system, _loop, _turns, options);
        _loop.Peers = _peers;
        return _peers;
    }

    /// <summary>An alarm for an actor that runs here.</summary>
    public Alarm AlarmFor(IActorRef actor, object message) => new(_loop, actor, message);

    /// <summary>Ends the thread, and with it the streams: their ports are free afterwards.</summary>
    public void Dispose() => _loop.Stop(EndLimit);

    private sealed class Provider : ExtensionIdProvider<ReplicationThread>
    {
        public override ReplicationThread CreateExtension(ExtendedActorSystem system) => new(system);
    }

    private sealed class ReplicationLoop() : EventLoop("replication")
    {
        public PeerRefs? Peers { get; set; }

        protected override void OnStopped() => Peers?.Dispose();
    }

    /// <summary>Makes the actors of a dispatcher run here: the value of its setting <c>executor</c>.</summary>
    public sealed class Executor(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
    {
        /// <inheritdoc/>
        public override ExecutorService Produce(string id) => new Service(id, Of(Prerequisites.Settings.System)._turns);

        private sealed class Service(string id, ActorTurns turns) : ExecutorService(id)
        {
            public override void Execute(IRunnable run) => turns.Add(run);

            public override void Shutdown()
            {
                // The thread is the system's, and ends with it.
            }
        }
    }
}
