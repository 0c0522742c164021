namespace AkkaKv.Core.Access;

/// <summary>The kind of permission that is missing. A higher value is more specific, because the earlier checks passed.</summary>
internal enum DenialKind : byte
{
    Command,
    Key,
    ManyKeys,
    Channel,
}

/// <summary>The reason why a request is not authorized.</summary>
/// <param name="Kind">The kind of permission that is missing.</param>
/// <param name="Name">The name of the command, key or channel.</param>
internal sealed record Denial(DenialKind Kind, string Name)
{
    /// <summary>The reason as ACL LOG reports it.</summary>
    public string Reason => Kind switch
    {
        DenialKind.Command => "command",
        DenialKind.Channel => "channel",
        _ => "key",
    };

    /// <summary>Returns the error for the client. It does not reveal which key or channel was denied.</summary>
    public string ToError(string user) => Kind switch
    {
        DenialKind.Command => $"NOPERM User {user} has no permissions to run the '{Name}' command",
        DenialKind.ManyKeys => $"ERR {Name} denied due to insufficient ACL permissions.",
        DenialKind.Key => "NOPERM No permissions to access a key",
        _ => "NOPERM No permissions to access a channel",
    };

    /// <summary>Returns a description that names the key or channel, as ACL DRYRUN reports it.</summary>
    public string ToText(string user) => Kind switch
    {
        DenialKind.Command => $"User {user} has no permissions to run the '{Name}' command",
        DenialKind.ManyKeys => $"User {user} has no permissions to use the {Name}",
        DenialKind.Key => $"User {user} has no permissions to access the '{Name}' key",
        _ => $"User {user} has no permissions to access the '{Name}' channel",
    };
}
