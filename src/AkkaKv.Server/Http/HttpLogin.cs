using System.Buffers.Text;
using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Hosting;
using AkkaKv.Resp;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Http;

/// <summary>
/// HTTP Basic authentication for the status page. Any ACL user may log in. No login is required if the default user has no password.
/// </summary>
internal static class HttpLogin
{
    /// <summary>The value of the WWW-Authenticate header.</summary>
    public const string Challenge = "Basic realm=\"AkkaKv\", charset=\"UTF-8\"";

    private const string Scheme = "Basic ";

    /// <param name="users">All ACL users.</param>
    /// <param name="authorization">The Authorization header; null if there is none.</param>
    public static bool Allows(UserList users, string? authorization) => ViewersOf(users, authorization).Any();

    /// <summary>Returns true if the viewer may see the server's log, whose lines can name any key (rule R39).</summary>
    public static bool AllowsEvents(UserList users, string? authorization) =>
        ViewersOf(users, authorization).Any(static user => user.Selectors.Any(static selector => selector.AllowsAllKeys(KeyRights.Read)));

    /// <summary>Returns a server's own client address with the viewer's credentials, so that the viewer's permissions apply.</summary>
    public static ServerAddress ToClientAddress(KeyValueStoreOptions options, string? authorization) =>
        new(options.Self.Host, options.Self.ClientPort)
        {
            Tls = DoctorCommand.ToClientTls(options.Tls),
            Credentials = Read(authorization) is { } login ? new(login.User, login.Password) : null,
        };

    /// <summary>Parses a Basic Authorization header. Returns null if it is missing or malformed.</summary>
    public static (string User, string Password)? Read(string? authorization)
    {
        if (authorization?.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase) != true
            || !Base64.IsValid(authorization.AsSpan(Scheme.Length)))
        {
            return null;
        }

        var credentials = Convert.FromBase64String(authorization[Scheme.Length..]);
        var parts = BoundedText.Utf8(credentials, HttpConnectionLimit.InputBytesMax).Split(':', 2);
        return parts is [var user, var password] ? (user.Length == 0 ? User.DefaultName : user, password) : null;
    }

    /// <summary>Returns the users as whom a request may act: the default user if it has no password, and that of a valid login.</summary>
    private static IEnumerable<User> ViewersOf(UserList users, string? authorization)
    {
        if (users.Find(User.DefaultName) is { IsOpen: true } open)
            yield return open;
        if (Read(authorization) is { } login && users.Find(login.User) is { } user
            && user.IsPassword(Encoding.UTF8.GetBytes(login.Password)))
        {
            yield return user;
        }
    }
}
