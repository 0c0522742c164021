using System.Globalization;

namespace AkkaKv.Resp;

/// <summary>A MOVED error: the server did not execute the command, because another shard has its hash slot.</summary>
/// <param name="Address">A server of that shard, as <c>host:port</c>. It has not been validated, and its host may be empty.</param>
internal sealed record Redirection(int Slot, string Address)
{
    /// <summary>Returns null if the reply is no redirection.</summary>
    public static Redirection? Of(RespValue reply) => reply.IsError ? Parse(reply.Text) : null;

    /// <summary>Parses an error such as <c>MOVED 866 10.0.0.2:7001</c>. Returns null for any other error.</summary>
    public static Redirection? Parse(string error)
    {
        if (error.Split(' ') is not ["MOVED", var digits, var address])
            return null;
        if (!int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var slot) || slot >= HashSlot.Count)
            return null;
        return new Redirection(slot, address);
    }
}
