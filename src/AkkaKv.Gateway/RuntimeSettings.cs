using System.Collections.Concurrent;
using AkkaKv.Core;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Polling;

namespace AkkaKv.Gateway;

/// <summary>The settings of this server that CONFIG SET changes. Any thread may read and set them.</summary>
internal sealed class RuntimeSettings(GatewaySettings initial)
{
    /// <summary>The configured number, unless the <see cref="OpenFileLimit"/> allows fewer.</summary>
    public int MaxClients { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } =
        Math.Min(initial.MaxClients, OpenFileLimit.ClientsMax);

    /// <summary>The idle time before TCP keepalive probes on new connections; 0 disables keepalive.</summary>
    public int KeepAliveSeconds { get; set; } = 300;

    /// <summary>The time after which an idle client is disconnected; 0 disables the timeout.</summary>
    public long IdleTimeoutMilliseconds { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } =
        (long)initial.IdleTimeout.TotalMilliseconds;

    /// <summary>The value of client-output-buffer-limit.</summary>
    public OutputBufferLimits OutputLimits { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } =
        initial.OutputLimits;

    /// <summary>The value of notify-keyspace-events.</summary>
    public NotifiedEvents NotifiedEvents { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } =
        initial.NotifiedEvents;

    /// <summary>
    /// The value at the start of each parameter that may have changed since, by its name. Another server can change the notifications.
    /// </summary>
    public ConcurrentDictionary<string, string> InitialValues { get; } = new() { ["notify-keyspace-events"] = initial.NotifiedEvents.Text };

    /// <summary>True if <c>keymiss</c> notifications are enabled.</summary>
    public bool NotifiesMisses => (NotifiedEvents.Kinds & KeyEvents.Missed) != 0;
}
