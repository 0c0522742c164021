namespace AkkaKv.Resp;

/// <summary>What an error reply says about its command.</summary>
internal enum ErrorKind
{
    /// <summary>Another attempt would fail in the same way.</summary>
    Permanent,

    /// <summary>The command was not executed, and may succeed a moment later or at another server.</summary>
    Transient,

    /// <summary>The command was not executed, because no shard serves its slot. That may last until an operator acts.</summary>
    ClusterDown,

    /// <summary>The command may have been executed, may be executed later, or may never be.</summary>
    Uncertain,
}

/// <summary>Classifies error replies by their prefix. A script that writes needs <see cref="ScriptErrors"/>.</summary>
internal static class ErrorReplies
{
    /// <summary>Returns the first word of an error, such as TRYAGAIN.</summary>
    public static string PrefixOf(string error) => error.Split(' ', 2)[0];

    public static ErrorKind KindOf(string error) => PrefixOf(error) switch
    {
        "LOADING" or "TRYAGAIN" or "NOREPLICAS" => ErrorKind.Transient,
        "CLUSTERDOWN" => ErrorKind.ClusterDown,
        "UNCERTAIN" => ErrorKind.Uncertain,
        _ => ErrorKind.Permanent,
    };

    /// <summary>Returns true for an error whose text begins with the prefix.</summary>
    public static bool HasErrorPrefix(this RespValue reply, string prefix) =>
        reply.IsError && reply.Text.StartsWith(prefix, StringComparison.Ordinal);

    public static bool IsUnknownCommand(this RespValue reply) => reply.HasErrorPrefix("ERR unknown command");

    public static bool IsUncertain(this RespValue reply) => reply.IsError && KindOf(reply.Text) == ErrorKind.Uncertain;

    /// <summary>Returns true for an error that an idempotent command may not get at its next attempt.</summary>
    public static bool IsWorthRepeating(this RespValue reply) =>
        reply.IsError && KindOf(reply.Text) is ErrorKind.Transient or ErrorKind.Uncertain;

    /// <summary>Returns true for the error of a change that reaches the remaining shards by itself. Release 0.2.0 sends ERR.</summary>
    public static bool IsAcceptedChange(this RespValue reply) =>
        reply.HasErrorPrefix("UNCERTAIN the change is accepted") || reply.HasErrorPrefix("ERR the change is accepted");

    /// <summary>Returns the reply unless it is an error.</summary>
    /// <exception cref="IOException">The reply is an error. The message is the server's.</exception>
    public static RespValue ThrowIfError(this RespValue reply) => reply.IsError ? throw new IOException(reply.Text) : reply;
}
