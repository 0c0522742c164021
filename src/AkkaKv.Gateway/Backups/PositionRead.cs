using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Backups;

/// <summary>
/// The read behind BACKUP POSITION. It is linearizable, so a server that is cut off fails instead of reporting that nothing is new.
/// </summary>
internal sealed class PositionRead(ClientState client, long time) : IClientReadSink
{
    /// <summary>A client that follows the log is better off at another server than waiting.</summary>
    public const long TimeoutMilliseconds = 2000;

    private CommittedPosition? _position;
    private ReplyStatus _refusal = ReplyStatus.TryAgain;
    private volatile bool _hasEnded;

    public bool HasEnded => _hasEnded;

    /// <summary>Begins the client's read if necessary, and returns true once it has ended.</summary>
    public static bool Poll(CommandContext context)
    {
        if (context.Client.PositionRead is { } running)
            return running.HasEnded;
        var read = context.Client.PositionRead = new PositionRead(context.Client, context.View.UnixMicroseconds / 1000);
        context.Gateway.KeyValue.Tell(new ClientRead(ReadScope.WholeStore, default, read) { IsBrief = true }, ActorRefs.NoSender);
        return false;
    }

    public static void Reply(CommandContext context)
    {
        var read = context.Client.PositionRead;
        context.Client.PositionRead = null;
        if (read is { HasEnded: true, _position: { } position })
            (position with { First = context.View.Log.First ?? LogIndex.Zero }).WriteTo(context.Replies);
        else
            context.Replies.Error(StatusErrors.For(read?._refusal ?? ReplyStatus.TryAgain));
    }

    public void OnReadable(KeyValueState state)
    {
        _position = CommittedPosition.Of(state, time);
        End();
    }

    public void OnRefused(ReplyStatus status)
    {
        _refusal = status;
        End();
    }

    private void End()
    {
        _hasEnded = true;
        client.Wake();
    }
}
