namespace AkkaKv.RespClient;

/// <summary>The ACL user and the password with which a client authenticates.</summary>
internal sealed record Credentials(string User, string Password)
{
    /// <summary>The user that <c>requirepass</c> protects.</summary>
    public const string DefaultUser = "default";

    /// <summary>The environment variable that holds the password when the command line has none.</summary>
    public const string PasswordVariable = "AKKAKV_AUTH";

    /// <summary>Returns null without a password: the client then does not authenticate.</summary>
    public static Credentials? From(string? user, string? password) => password is null ? null : new(user ?? DefaultUser, password);

    /// <summary>The AUTH command. It omits the default user, because Redis 5 accepts only a password.</summary>
    public string[] ToAuthCommand() => User == DefaultUser ? ["AUTH", Password] : ["AUTH", User, Password];

    /// <summary>Omits the password, so that it cannot reach a message or a log.</summary>
    public override string ToString() => User;
}
