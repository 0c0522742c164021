using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using AkkaKv.Polling;

namespace AkkaKv.Actors;

/// <summary>
/// The dedicated thread that runs a server's replica and leader actors and polls the streams to the other servers. Messages are handled on
/// the thread that received them and written directly to the socket, so a message between servers wakes only one thread. The server's other
/// work cannot block it.
/// </summary>
internal sealed class ReplicationThread : IExtension, IDisposable
{
    /// <summary>The id of the dispatcher that runs actors on this thread, defined in hocon/akka.conf.</summary>
    public const string Dispatcher = "akka.actor.replication-dispatcher";

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly ReplicationLoop _loop = new();
    private readonly MailboxRunQueue _runQueue;
    private readonly ActorSystem _system;
    private PeerDirectory? _peers;

    private ReplicationThread(ActorSystem system)
    {
        _system = system;
        _runQueue = new MailboxRunQueue(_loop, system.Log);
        system.RegisterOnTermination(Dispose);
    }

    /// <inheritdoc cref="EventLoop.BusyFor"/>
    public TimeSpan BusyFor => _loop.BusyFor;

    /// <summary>Returns an actor system's replication thread, starting it on first use.</summary>
    public static ReplicationThread Of(ActorSystem system) => system.WithExtension<ReplicationThread, Provider>();

    /// <summary>Returns the references to all servers. The options of the first call define the servers.</summary>
    public PeerDirectory Peers(ReplicaOptions options)
    {
        if (_peers is not null)
            return _peers;
        _loop.OnOutOfMemory = options.OnFatal;
        _peers = new PeerDirectory(_system, _loop, _runQueue, options);
        _loop.Peers = _peers;
        return _peers;
    }

    /// <summary>Creates a timer for an actor that runs on this thread.</summary>
    public ActorTimer CreateTimer(IActorRef actor, object message) => new(_loop, actor, message);

    /// <inheritdoc cref="MailboxRunQueue.CallAfterRun"/>
    public void CallAfterRun(Action action) => _runQueue.CallAfterRun(action);

    /// <summary>Stops the thread and closes the streams, which frees their ports.</summary>
    public void Dispose() => _loop.Stop(StopTimeout);

    private sealed class Provider : ExtensionIdProvider<ReplicationThread>
    {
        public override ReplicationThread CreateExtension(ExtendedActorSystem system) => new(system);
    }

    private sealed class ReplicationLoop() : EventLoop("replication")
    {
        public PeerDirectory? Peers { get; set; }

        protected override void OnStopped() => Peers?.Dispose();
    }

    /// <summary>Runs a dispatcher's actors on the replication thread. Selected by the dispatcher's <c>executor</c> setting.</summary>
    public sealed class Executor(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
    {
        /// <inheritdoc/>
        public override ExecutorService Produce(string id) => new Service(id, Of(Prerequisites.Settings.System)._runQueue);

        private sealed class Service(string id, MailboxRunQueue runQueue) : ExecutorService(id)
        {
            public override void Execute(IRunnable run) => runQueue.Add(run);

            public override void Shutdown()
            {
                // The thread belongs to the actor system and stops with it.
            }
        }
    }
}
