using System.Buffers.Binary;
using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// Delivers the messages of other servers and of scripts, keyspace notifications and invalidations to this server's clients, in order and
/// off the event loop threads.
/// </summary>
internal sealed class PublicationActor : ReceiveActor, IWithTimers
{
    /// <summary>The interval at which held messages are checked for their deadline.</summary>
    private static readonly TimeSpan HoldCheckInterval = TimeSpan.FromMilliseconds(250);

    private readonly GatewayContext _gateway;
    private readonly RemoteMessages _remote;

    /// <summary>Creates the actor. Use <see cref="Props"/> instead of calling this directly.</summary>
    public PublicationActor(GatewayContext gateway)
    {
        _gateway = gateway;
        _remote = new RemoteMessages(gateway.Settings, gateway.ClientMemory, gateway.Channels, gateway.ScriptMessages);
        Receive<Broadcast>(OnBroadcast);
        Receive<ScriptMessages.Batch>(OnScriptMessages);
        Receive<ScriptMessages.Progress>(_ => OnScriptMessages(null));
        Receive<ChangeRelay.Relayed>(static relayed => relayed.Relay.Take(relayed));
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(GatewayContext gateway) => Akka.Actor.Props.Create(() => new PublicationActor(gateway));

    /// <inheritdoc/>
    protected override void PreStart()
    {
        _gateway.KeyValue.Tell(new SubscribeToBroadcasts(), Self);
        _gateway.Publications.TryAdd(PublicationKind.RequestEvents, default, default);
    }

    private void OnBroadcast(Broadcast broadcast)
    {
        var rest = broadcast.Bytes.Span;
        var now = _gateway.Settings.Now;
        while (Publications.TryRead(ref rest, out var kind, out var channel, out var content))
        {
            switch (kind)
            {
                case PublicationKind.Message or PublicationKind.ShardMessage:
                    _remote.Add(kind == PublicationKind.Message ? ChannelKind.Channel : ChannelKind.Shard, channel, content, now);
                    break;
                case PublicationKind.AfterEntry when BinaryPrimitives.TryReadInt64LittleEndian(content, out var index):
                    _remote.HoldUntilAfter(new LogIndex(index), now);
                    break;
                case PublicationKind.RequestReceipt:
                    _gateway.Receipts.OnRequest(content);
                    break;
                case PublicationKind.Receipt:
                    _gateway.Receipts.OnReceipt(channel, content);
                    break;
                case PublicationKind.SentinelQueried:
                    _gateway.Sentinel.OnQueried(isHere: false);
                    break;
                case PublicationKind.SentinelMultiplexers:
                    _gateway.Sentinel.Multiplexers.OnBroadcast(content, now);
                    break;
                case PublicationKind.Events when NotifiedEvents.Read(BoundedText.Name(content)) is { } events:
                    _gateway.Runtime.NotifiedEvents = events;
                    break;
                case PublicationKind.RequestEvents when _gateway.Runtime.NotifiedEvents != _gateway.Settings.NotifiedEvents:
                    _gateway.Publications.Announce(_gateway.Runtime.NotifiedEvents);
                    break;
            }
        }

        broadcast.OnSent();
        ReleaseRemoteMessages();
    }

    private void OnScriptMessages(ScriptMessages.Batch? batch)
    {
        var scripts = _gateway.ScriptMessages;
        scripts.ReportLosses();
        if (batch is not null)
        {
            _remote.Release(_gateway.Settings.Now, batch.Index);
            scripts.Deliver(batch);
        }

        scripts.WakeClients();
        ReleaseRemoteMessages();
    }

    private void ReleaseRemoteMessages()
    {
        _remote.Release(_gateway.Settings.Now);
        if (_remote.IsHolding && !Timers.IsTimerActive(nameof(HoldCheckInterval)))
            Timers.StartSingleTimer(nameof(HoldCheckInterval), ScriptMessages.Progress.Instance, HoldCheckInterval);
    }
}
