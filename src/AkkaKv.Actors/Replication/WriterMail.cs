using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Actors;

/// <summary>The log's writer speaks from its own thread; the actor reads it as mail.</summary>
internal sealed class WriterMail(IActorRef replica) : ILogWriterListener
{
    public void OnPersisted(long ticket) => replica.Tell(new KeyValueActor.Persisted(ticket), ActorRefs.NoSender);

    public void OnCheckpoint(LogPosition position) => replica.Tell(new KeyValueActor.Checkpointed(position), ActorRefs.NoSender);

    public void OnDiskSpaceChanged(DiskRoom space) => replica.Tell(new KeyValueActor.Room(space), ActorRefs.NoSender);

    public void OnFailed(Exception failure) => replica.Tell(new KeyValueActor.Failed(failure), ActorRefs.NoSender);
}
