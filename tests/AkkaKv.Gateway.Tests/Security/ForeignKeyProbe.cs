using System.Text;
using System.Text.RegularExpressions;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Tests.Routing;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Security;

/// <summary>
/// Lets a user run scenarios beside keys that its patterns exclude, and records what it learns of them or does to them. The user may run
/// every command on its own keys. It also has the rules that invite mistakes: a pattern that matches the name of the change stream, and a
/// second selector with all keys but hardly a command.
/// </summary>
internal sealed partial class ForeignKeyProbe : IDisposable
{
    private const string User = "stranger";
    private const string HiddenName = "hiddenname";
    private const string HiddenValue = "hiddenvalue";

    /// <summary>Foreign keys whose names the user knows. The indexes of the examples cover them.</summary>
    public static readonly string[] KnownKeys = ["item:string", "item:hash", "item:json"];

    private static readonly string[] ForeignKeys = [.. KnownKeys, .. KnownKeys.Select(static key => $"{key}:{HiddenName}")];

    private readonly GatewayFixture _fixture = RouteScenario.StartGateway();
    private readonly ProcessorClient _admin;
    private readonly Sent _route;
    private ProcessorClient? _client;
    private string? _planted;

    public ForeignKeyProbe(Sent route)
    {
        _route = route;
        _fixture.Replica.HasLease = !route.HasFlag(Sent.WithoutLease);
        _admin = new ProcessorClient(_fixture.Context);
    }

    /// <summary>Lines such as <c>scan shows a name</c>.</summary>
    public SortedSet<string> Findings { get; } = new(StringComparer.Ordinal);

    /// <summary>Empties the store, and allows the user all keys that some steps may name.</summary>
    public void Begin(IEnumerable<RouteStep> steps)
    {
        var words = steps.SelectMany(static step => step.Request).Where(static word => PossibleKey().IsMatch(word)).Distinct();
        var patterns = words.Append(RouteSender.Preceding(Sent.AfterWrite)[0][1].Replace(' ', '?')).Select(static word => "~" + word);
        Administer(
            ["FLUSHALL"], ["CONFIG", "SET", "notify-keyspace-events", "KEA", "slowlog-log-slower-than", "0"],
            ["ACL", "SETUSER", User, "reset", "on", "nopass", "+@all", "&*", "~akkakv:*", .. patterns, "(+exists ~*)"]);
        Disconnect();
    }

    /// <summary>Sends a step as the user. If it is denied, an administrator sends it, so that later steps find their data.</summary>
    public void Play(RouteStep step)
    {
        Plant();
        if (Send(step).Exists(static reply => reply.Text.Contains("NOPERM", StringComparison.Ordinal)) && step.Request[0] != "CLIENT")
            _admin.Execute(step.Request);
    }

    /// <summary>Sends a step with each of its arguments replaced by a word. A declaration of its keys plays no part in that.</summary>
    public void PlayWith(RouteStep step, string word)
    {
        Plant();
        for (var i = step.Command!.Name.Split('|').Length; i < step.Request.Length; i++)
        {
            var replies = Send(step with { Request = [.. step.Request[..i], word, .. step.Request[(i + 1)..]] });
            if (replies.Exists(IsWrongType) && !step.Replies.Exists(IsWrongType))
                Findings.Add($"{step.Command.Name} shows a type");
        }

        static bool IsWrongType(RespValue reply) => reply.Text.StartsWith("WRONGTYPE", StringComparison.Ordinal);
    }

    /// <summary>Writes the foreign keys, and inspects the messages that the user gets for that.</summary>
    public void Listen(string subject)
    {
        if (_client is not { State: { Messages: not null, IsClosing: false } } client)
            return;
        Plant();
        foreach (var relay in new ChangeRelay[] { _fixture.Context.Notifier, _fixture.Context.TrackedKeys })
        {
            var mark = relay.Mark;
            Assert.True(SpinWait.SpinUntil(() => relay.HasPublished(mark, _admin), Wait.Timeout));
        }

        Inspect(subject, string.Concat(client.State.HeldMessages().Select(static message => Encoding.Latin1.GetString(message.Body.Span))));
    }

    public void Dispose()
    {
        Disconnect();
        _admin.Dispose();
        _fixture.Dispose();
    }

    private List<RespValue> Send(RouteStep step)
    {
        // RESET and AUTH change the user.
        if (_client is not { State: { IsClosing: false, User.Name: User } })
        {
            Disconnect();
            _client = new ProcessorClient(_fixture.Context);
            Assert.False(_client.Execute(["HELLO", "3", "AUTH", User, "any"])[0].IsError);
        }

        var subject = step.Command?.Name ?? step.Request[0];
        var replies = RouteSender.Send(_client, step, _route);
        Inspect(subject, string.Concat(replies));
        if (ReadForeignKeys() != _planted)
        {
            Findings.Add($"{subject} changes a key");
            Plant();
        }

        return replies;
    }

    private void Inspect(string subject, string text)
    {
        if (text.Contains(HiddenName, StringComparison.Ordinal))
            Findings.Add($"{subject} shows a name");
        if (text.Contains(HiddenValue, StringComparison.Ordinal))
            Findings.Add($"{subject} shows a value");
    }

    /// <summary>The documents have the fields of the examples' indexes.</summary>
    private void Plant()
    {
        Administer(
        [
            ["DEL", .. ForeignKeys],
            .. ForeignKeys.Select(static string[] (key) => key.Split(':')[1] switch
            {
                "string" => ["SET", key, HiddenValue],
                "hash" => ["HSET", key, "name", $"Desk lamp {HiddenValue}", "colour", $"red,{HiddenValue}", "price", "20"],
                _ => ["JSON.SET", key, "$", $$"""{"name":"Desk lamp {{HiddenValue}}","v":[1]}"""],
            }),
        ]);
        _planted = ReadForeignKeys();
    }

    private string ReadForeignKeys() =>
        string.Concat(_admin.Execute(ForeignKeys.SelectMany(static key => new string[][] { ["DUMP", key], ["PEXPIRETIME", key] })));

    private void Administer(params string[][] requests) => Assert.DoesNotContain(_admin.Execute(requests), static reply => reply.IsError);

    private void Disconnect()
    {
        _client?.Dispose();
        _client = null;
    }

    /// <summary>A word that is its own pattern, and is neither a foreign key nor the change stream.</summary>
    [GeneratedRegex(@"^(?!item:[a-z]|akkakv:)[\w:.{}-]+$")]
    private static partial Regex PossibleKey();
}
