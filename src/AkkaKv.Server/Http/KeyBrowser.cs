using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Hosting;
using AkkaKv.Resp;
using AkkaKv.RespClient;
using Microsoft.AspNetCore.Http;

namespace AkkaKv.Server.Http;

/// <summary>
/// Executes read-only commands for the status page. They run on an ordinary client connection with the viewer's credentials, so the
/// viewer's ACL permissions apply.
/// <code>{ "database": 0, "commands": [["TYPE", "color"]] } returns ["string"]</code>
/// Strings are Latin-1: each character stands for one byte. Instead of commands, a request may ask for a <see cref="DocumentOutline"/>:
/// <code>{ "database": 0, "document": { "key": "order", "path": ["\"items\"", 3], "from": 0 } }</code>
/// </summary>
internal sealed class KeyBrowser(KeyValueStore store) : IDisposable
{
    private const int CommandsMax = 256;

    /// <summary>The length in bytes at which strings are truncated. Any key name fits.</summary>
    private const int TextMax = 64 * 1024;

    /// <summary>JavaScript would round integers beyond this one, so they are sent as strings.</summary>
    private const long ExactIntegerMax = (1L << 53) - 1;

    /// <summary>Limits concurrent requests, because each reply is buffered whole.</summary>
    private readonly SemaphoreSlim _concurrency = new(2);

    /// <summary>The replies to one request are parsed and converted, which takes several times their length.</summary>
    private long ReplyBytesMax => (store.Gateway.Gateway?.ClientMemory.Limit ?? 0) / 16;

    /// <returns>The HTTP status code and the JSON body.</returns>
    public async Task<(int Status, string Text)> HandleAsync(HttpRequest request)
    {
        var login = HttpLogin.Read(request.Headers.Authorization);
        if (!request.HasJsonContentType())
            return (StatusCodes.Status415UnsupportedMediaType, Problem("the content type must be JSON"));
        if (login is null && !IsKnownHost(request.Host.Host))
            return (StatusCodes.Status403Forbidden, Problem("unknown host name: open this page by IP address or configured host name"));

        await _concurrency.WaitAsync(request.HttpContext.RequestAborted).ConfigureAwait(false);
        try
        {
            var aborted = request.HttpContext.RequestAborted;
            var body = await JsonNode.ParseAsync(request.Body, cancellationToken: aborted).ConfigureAwait(false);
            var (database, document) = ((int)body!["database"]!, body["document"]);

            // A viewer may see the outline of a document if the gateway executes this JSON.GET, which selects nothing, for that viewer.
            var commands = document is null ? CommandsIn(body) : [["JSON.GET", document["key"]!.GetValue<string>(), "$[0:0]"]];
            if (commands.Count > CommandsMax || !commands.TrueForAll(IsReadOnly))
                return (StatusCodes.Status400BadRequest, Problem("only read-only commands are allowed, up to 256 per request"));

            var address = HttpLogin.ToClientAddress(store.Options, request.Headers.Authorization);
            using var connection = new FailoverConnection([address]) { Session = { Database = $"{database}" } };
            var replies = await Task.Run(() => connection.ExecuteAll(
                [.. commands.Select(command => command.Select(token => (ReadOnlyMemory<byte>)Encoding.Latin1.GetBytes(token)).ToArray())],
                ReplyBytesMax)).ConfigureAwait(false);
            if (replies.Any(static reply => reply.HasErrorPrefix("NOAUTH")))
                return (StatusCodes.Status401Unauthorized, Problem("authentication required"));
            var results = document is not null && replies[0].Kind == RespKind.BulkString
                ? new JsonArray(await OutlineAsync(document, database, aborted).ConfigureAwait(false))
                : new JsonArray([.. replies.Select(ToJson)]);
            return (StatusCodes.Status200OK, results.ToJsonString());
        }
        catch (Exception e) when (e is TimeoutException or KeyValueStoreException)
        {
            return (StatusCodes.Status503ServiceUnavailable, Problem("this server cannot serve reads now: retry, or use another server"));
        }
        catch (ColdValueException failure)
        {
            return (StatusCodes.Status503ServiceUnavailable, Problem(failure.Message));
        }
        catch (ServerLostException lost) when (lost.InnerException is InvalidDataException)
        {
            var problem = $"the values exceed the {ReplyBytesMax} bytes that this page can read; use a Redis client";
            return (StatusCodes.Status507InsufficientStorage, Problem(problem));
        }
        catch (ServerLostException lost)
        {
            var isRefused = lost.Message.Contains("WRONGPASS", StringComparison.Ordinal);
            return (isRefused ? StatusCodes.Status401Unauthorized : StatusCodes.Status503ServiceUnavailable, Problem(lost.Message));
        }
        catch (Exception e) when (
            e is JsonException or ArgumentException or InvalidOperationException or NullReferenceException or FormatException)
        {
            return (StatusCodes.Status400BadRequest, Problem("malformed request: expected 'database', and 'commands' or 'document'"));
        }
        finally
        {
            _concurrency.Release();
        }
    }

    public void Dispose() => _concurrency.Dispose();

    private static string Problem(string problem) => new JsonObject { ["problem"] = problem }.ToJsonString();

    private static List<string[]> CommandsIn(JsonNode body) => body["commands"]!.AsArray()
        .Select(static command => command!.AsArray().Select(static token => token!.GetValue<string>()).ToArray()).ToList();

    private async Task<JsonNode?> OutlineAsync(JsonNode request, int database, CancellationToken cancellation)
    {
        var lookup = new ItemLookup(Encoding.Latin1.GetBytes(request["key"]!.GetValue<string>()), database);
        return await lookup.RunAsync(store, cancellation).ConfigureAwait(false) is CollectionItem { Type: ItemType.Json } item
            ? DocumentOutline.Of(item.Elements, request["path"]!.AsArray(), (uint)request["from"]!)
            : null;
    }

    /// <summary>
    /// Prevents DNS rebinding: a foreign page can point its own host name at this server and read the replies, but not an IP address.
    /// </summary>
    private bool IsKnownHost(string host) => IPAddress.TryParse(host.Trim('[', ']'), out _) || host == "localhost"
        || store.Servers.Endpoints.Any(server => server.Host == host);

    private static bool IsReadOnly(string[] command) => command.Length > 0 && OperationTable.All.Any(operation =>
        operation.Is(CommandFlags.ReadOnly) && !operation.Is(CommandFlags.Blocking | CommandFlags.Internal)
        && (IsNamed(operation, command[0]) || (command.Length > 1 && IsNamed(operation, $"{command[0]}|{command[1]}"))));

    private static bool IsNamed(Operation operation, string name) => operation.Name.Equals(name, StringComparison.OrdinalIgnoreCase);

    private static JsonNode? ToJson(RespValue reply) => reply switch
    {
        { IsNull: true } => null,
        { IsError: true } => new JsonObject { ["error"] = BoundedText.Utf8(reply.Bytes.Span, TextMax) },
        { Kind: RespKind.Integer, Integer: >= -ExactIntegerMax and <= ExactIntegerMax } => reply.Integer,
        { Kind: RespKind.Integer } => reply.Text,
        { Kind: RespKind.Array or RespKind.Set or RespKind.Map or RespKind.Push } => new JsonArray([.. reply.Items.Select(ToJson)]),
        _ => BoundedText.Latin1(reply.Bytes.Span, TextMax),
    };
}
