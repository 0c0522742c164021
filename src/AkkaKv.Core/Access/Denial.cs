namespace AkkaKv.Core.Access;

/// <summary>What a user has no right to. The later ones say more: the others were allowed.</summary>
public enum DenialKind : byte
{
    Command,
    Key,
    ManyKeys,
    Channel,
}

/// <summary>Why a user may not do something.</summary>
/// <param name="Kind">What the rights are missing for.</param>
/// <param name="Name">That of the command, the key or the channel.</param>
public sealed record Denial(DenialKind Kind, string Name)
{
    /// <summary>What ACL LOG says of it.</summary>
    public string Reason => Kind switch
    {
        DenialKind.Command => "command",
        DenialKind.Channel => "channel",
        _ => "key",
    };

    /// <summary>The error for the client: who has no right to a key is not told which one it was.</summary>
    public string ToError(string user) => Kind switch
    {
        DenialKind.Command => $"NOPERM User {user} has no permissions to run the '{Name}' command",
        DenialKind.ManyKeys => $"ERR {Name} denied due to insufficient ACL permissions.",
        DenialKind.Key => "NOPERM No permissions to access a key",
        _ => "NOPERM No permissions to access a channel",
    };

    /// <summary>The same for who asks about others.</summary>
    public string ToText(string user) => Kind switch
    {
        DenialKind.Command => $"User {user} has no permissions to run the '{Name}' command",
        DenialKind.ManyKeys => $"User {user} has no permissions to use the {Name}",
        DenialKind.Key => $"User {user} has no permissions to access the '{Name}' key",
        _ => $"User {user} has no permissions to access the '{Name}' channel",
    };
}
