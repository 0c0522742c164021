using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using AkkaKv.Cli;
using AkkaKv.Core.Operations;
using AkkaKv.Hosting;
using AkkaKv.Resp;
using AkkaKv.Server.Commands;
using Microsoft.AspNetCore.Http;

namespace AkkaKv.Server.Http;

/// <summary>
/// Has commands that read answered for the status page. They are asked on a connection like any client's, with the name and the password
/// of whoever looks at the page: so he sees what he may see, and no more.
/// <code>{ "database": 0, "commands": [["TYPE", "color"]] } gives ["string"]</code>
/// Strings are bytes, each as the character of its number.
/// </summary>
internal sealed class KeyBrowser(KeyValueStore store) : IDisposable
{
    private const int CommandsMax = 256;

    /// <summary>Longer texts are cut: a page is no place for them, and any key fits.</summary>
    private const int TextMax = 64 * 1024;

    /// <summary>Replies are held whole, so only so many are made at once.</summary>
    private readonly SemaphoreSlim _turns = new(2);

    /// <returns>The status, and the answer in JSON.</returns>
    public async Task<(int Status, string Text)> AnswerAsync(HttpRequest request)
    {
        var login = HttpLogin.Read(request.Headers.Authorization);
        if (!request.HasJsonContentType())
            return (StatusCodes.Status415UnsupportedMediaType, Problem("this must be JSON"));
        if (login is null && !IsKnown(request.Host.Host))
            return (StatusCodes.Status403Forbidden, Problem("open this page by the server's own address: another name may be a trap"));

        await _turns.WaitAsync(request.HttpContext.RequestAborted).ConfigureAwait(false);
        try
        {
            var gone = request.HttpContext.RequestAborted;
            var asked = await JsonNode.ParseAsync(request.Body, cancellationToken: gone).ConfigureAwait(false);
            var commands = asked!["commands"]!.AsArray()
                .Select(static command => command!.AsArray().Select(static word => word!.GetValue<string>()).ToArray()).ToList();
            if (commands.Count > CommandsMax || !commands.TrueForAll(IsRead))
                return (StatusCodes.Status400BadRequest, Problem("only commands that read are answered here"));

            var self = store.Options.Self;
            var address = new ServerAddress(self.Host, self.ClientPort)
            {
                Tls = DoctorCommand.TlsOf(store.Options.Tls),
                Credentials = Credentials.From(login?.User, login?.Password),
            };
            using var connection = new Connection([address]) { Database = $"{(int)asked["database"]!}" };
            var replies = await Task.Run(() => connection.AskAll(
                [.. commands.Select(command => command.Select(word => (ReadOnlyMemory<byte>)Encoding.Latin1.GetBytes(word)).ToArray())]))
                .ConfigureAwait(false);
            return replies.Any(static reply => reply.IsError && reply.Text.StartsWith("NOAUTH", StringComparison.Ordinal))
                ? (StatusCodes.Status401Unauthorized, Problem("a password is needed"))
                : (StatusCodes.Status200OK, new JsonArray([.. replies.Select(ToJson)]).ToJsonString());
        }
        catch (ServerLostException lost)
        {
            var isRefused = lost.Message.Contains("WRONGPASS", StringComparison.Ordinal);
            return (isRefused ? StatusCodes.Status401Unauthorized : StatusCodes.Status503ServiceUnavailable, Problem(lost.Message));
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or NullReferenceException or FormatException)
        {
            return (StatusCodes.Status400BadRequest, Problem("this is no question"));
        }
        finally
        {
            _turns.Release();
        }
    }

    public void Dispose() => _turns.Dispose();

    private static string Problem(string problem) => new JsonObject { ["problem"] = problem }.ToJsonString();

    /// <summary>
    /// A page from elsewhere can have its own name lead here, and then read what this one answers. It cannot do so with an address.
    /// </summary>
    private bool IsKnown(string host) => IPAddress.TryParse(host.Trim('[', ']'), out _) || host == "localhost"
        || store.Options.Servers.Any(server => server.Host == host);

    private static bool IsRead(string[] command) => command.Length > 0 && OperationTable.All.Any(operation =>
        operation.Is(CommandFlags.ReadOnly) && !operation.Is(CommandFlags.Blocking | CommandFlags.Internal)
        && (IsNamed(operation, command[0]) || (command.Length > 1 && IsNamed(operation, $"{command[0]}|{command[1]}"))));

    private static bool IsNamed(Operation operation, string name) => operation.Name.Equals(name, StringComparison.OrdinalIgnoreCase);

    private static JsonNode? ToJson(RespValue reply) => reply switch
    {
        { IsNull: true } => null,
        { IsError: true } => new JsonObject { ["error"] = reply.Text },
        { Kind: RespKind.Integer } => reply.Integer,
        { Kind: RespKind.Array or RespKind.Set or RespKind.Map or RespKind.Push } => new JsonArray([.. reply.Items.Select(ToJson)]),
        _ => Encoding.Latin1.GetString(reply.Bytes.Span[..Math.Min(reply.Bytes.Length, TextMax)]),
    };
}
