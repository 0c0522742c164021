using System.Globalization;
using AkkaKv.Resp;

namespace AkkaKv.Cli;

/// <summary>A MOVED error: the server did not execute the command, because another shard has its hash slot.</summary>
/// <param name="Server">The server that the error names.</param>
internal sealed record Redirection(int Slot, ServerAddress Server)
{
    /// <summary>Returns null if the reply is no redirection.</summary>
    /// <param name="sender">The server that sent the reply. Its TLS settings and credentials apply to the named server too.</param>
    public static Redirection? Parse(RespValue reply, ServerAddress sender) =>
        reply.IsError && reply.Text.Split(' ') is ["MOVED", var number, var address]
        && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var slot)
        && At(sender, address) is { } server
            ? new Redirection(slot, server)
            : null;

    /// <summary>Returns the servers that a reply to CLUSTER SLOTS lists for the slot, or only the named one if it lists none.</summary>
    public IReadOnlyList<ServerAddress> ServersIn(RespValue? slots)
    {
        var range = slots?.Items.FirstOrDefault(
            range => range.Items is [var first, var last, ..] && first.Integer <= Slot && Slot <= last.Integer);
        var servers = range?.Items.Skip(2)
            .Select(node => node.Items is [var host, var port, ..] ? At(Server, $"{(host.IsNull ? "" : host.Text)}:{port.Text}") : null)
            .OfType<ServerAddress>().ToList();
        return servers is [_, ..] ? servers : [Server];
    }

    /// <summary>An empty host stands for the host of <paramref name="known"/>.</summary>
    private static ServerAddress? At(ServerAddress known, string address) =>
        ServerAddress.TryParseList(address.LastIndexOf(':') == 0 ? known.Host + address : address, out var parsed)
            ? known with { Host = parsed[0].Host, Port = parsed[0].Port }
            : null;
}
