using System.Globalization;

namespace AkkaKv.RespClient;

/// <summary>A MOVED error: the server did not execute the command, because another shard has its hash slot.</summary>
/// <param name="Server">The server that the error names.</param>
internal sealed record Redirection(int Slot, ServerAddress Server)
{
    /// <summary>Returns null if the error is no redirection. An empty host in it stands for that of the sender.</summary>
    /// <param name="sender">The server that sent the error. Its TLS settings and credentials apply to the named server too.</param>
    public static Redirection? Parse(string error, ServerAddress sender) =>
        error.Split(' ') is ["MOVED", var number, var address]
        && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var slot) && slot < SlotTable.SlotCount
        && sender.At(address.LastIndexOf(':') == 0 ? sender.Host + address : address) is { } server
            ? new Redirection(slot, server)
            : null;
}
