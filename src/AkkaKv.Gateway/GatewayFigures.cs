using AkkaKv.Core;
using AkkaKv.Core.Operations;

namespace AkkaKv.Gateway;

/// <summary>What a gateway counts, from any thread. It outlives the gateway, and counts from 0 again with the next one.</summary>
public sealed class GatewayFigures
{
    private volatile GatewayContext? _gateway;

    /// <summary>The gateway that is counted; null before the first one starts.</summary>
    internal GatewayContext? Gateway => _gateway;

    /// <summary>Connected clients.</summary>
    public int Clients => _gateway?.Sessions.Count ?? 0;

    /// <summary>Commands that were carried out.</summary>
    public long Commands => _gateway?.Figures.Commands ?? 0;

    /// <summary>Connections that were refused, because there were too many.</summary>
    public long Rejections => _gateway?.Figures.ConnectionsRejected ?? 0;

    /// <summary>Bytes that are held for clients: replies, messages, commands that wait for EXEC.</summary>
    public long HeldBytes => _gateway?.HeldBytes ?? 0;

    /// <summary>
    /// How long clients waited for this server with commands on the data that answer at once: those that write, or the others.
    /// </summary>
    public Histogram Times(bool ofWrites)
    {
        var times = new Histogram();
        foreach (var command in _gateway?.Figures.Of(ofWrites ? CommandFlags.Write : CommandFlags.ReadOnly) ?? [])
            times.Add(command.Times);
        return times;
    }

    internal void CountFor(GatewayContext gateway) => _gateway = gateway;
}
