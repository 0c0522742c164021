using AkkaKv.Resp;

namespace AkkaKv.Server.Commands;

/// <summary>Checks replies that a subcommand cannot continue without.</summary>
internal static class ReplyExtensions
{
    /// <summary>Returns the reply unless it is an error.</summary>
    /// <exception cref="IOException">The reply is an error. The message is the server's.</exception>
    public static RespValue ThrowIfError(this RespValue reply) => reply.IsError ? throw new IOException(reply.Text) : reply;
}
