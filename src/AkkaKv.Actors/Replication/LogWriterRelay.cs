using Akka.Actor;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Actors;

/// <summary>Forwards the log writer's callbacks from its thread to the replica actor as messages, or to the log.</summary>
internal sealed class LogWriterRelay(IActorRef replica, ILoggingAdapter log, Action<Exception> onFatal) : ILogWriterListener
{
    public void OnPersisted(long ticket) => replica.Tell(new KeyValueActor.Persisted(ticket), ActorRefs.NoSender);

    public void OnCheckpoint(LogPosition position) => replica.Tell(new KeyValueActor.Checkpointed(position), ActorRefs.NoSender);

    public void OnDiskSpaceChanged(DiskRoom space) => replica.Tell(new KeyValueActor.DiskSpaceChanged(space), ActorRefs.NoSender);

    public void OnDiskReport(DiskReport report) => NoticeLog.WriteDiskReport(log, report);

    public void OnFailed(Exception failure)
    {
        // A message needs memory, and an exception here would end the process of an application that embeds the server.
        if (failure is OutOfMemoryException)
            onFatal(failure);
        else
            replica.Tell(new KeyValueActor.Failed(failure), ActorRefs.NoSender);
    }
}
