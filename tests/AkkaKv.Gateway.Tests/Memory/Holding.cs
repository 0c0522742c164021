using System.Globalization;
using System.Text;
using AkkaKv.Gateway.PubSub;

namespace AkkaKv.Gateway.Tests.Memory;

/// <summary>What one client of a <see cref="Holding"/> is asked to make the gateway hold.</summary>
/// <param name="Client">The client's number.</param>
/// <param name="Bytes">Roughly the memory that the gateway will need for it.</param>
/// <param name="NameBytes">The length of its keys, channels or values.</param>
internal readonly record struct HoldingLoad(int Client, int Bytes, int NameBytes)
{
    /// <summary>Returns names that no other client has.</summary>
    /// <param name="objectBytes">Roughly the memory that the gateway needs for each beside its text.</param>
    public string[] Names(int objectBytes)
    {
        var (client, nameBytes) = (Client, NameBytes);
        var numbers = Enumerable.Range(0, Math.Max(1, Bytes / (objectBytes + NameBytes)));
        return [.. numbers.Select(i => string.Create(CultureInfo.InvariantCulture, $"{client}:{i}").PadRight(nameBytes, '.'))];
    }

    /// <summary>Returns a request for each few names, which follow the words of the command.</summary>
    public string Requests(string command, int objectBytes, int namesPerRequest = 20) =>
        Holding.Join(Names(objectBytes).Chunk(namesPerRequest).Select(names => Holding.Request([.. command.Split(' '), .. names])));
}

/// <summary>One kind of thing that clients can make a gateway hold.</summary>
/// <param name="Wire">Returns what a client sends.</param>
internal sealed record Holding(string Name, Func<HoldingLoad, string> Wire)
{
    public const int TotalBytes = 8 * 1024 * 1024;

    /// <summary>The name that a client takes after requests that leave nothing else to observe.</summary>
    public const string DoneName = "done";

    private const int Connections = 1200;
    private const string Done = $"CLIENT SETNAME {DoneName}\r\n";
    private const string Subscribe = "CONFIG SET client-output-buffer-limit \"pubsub 0 0 0\"\r\nSUBSCRIBE c\r\n";

    public static Holding[] All { get; } =
    [
        new("connections", static load => Request("CLIENT", "SETNAME", Text(load, 1024))
            + Request("CLIENT", "SETINFO", "LIB-NAME", Text(load, 1024))) { Clients = Connections },
        new("half-sent commands", static load => Request("SET", "k", Text(load, 6000))[..^3]) { Clients = Connections },
        new("half-sent inline commands", static load => "SET k " + Text(load, 6000)) { Clients = Connections },
        new("half-sent values", static load => Request("SET", "k", new string('v', load.Bytes))[..^3]),
        new("half-sent arguments", static load => Request(["EXISTS", .. load.Names(24)])[..^3]),
        new("writes in flight", static load => Request(["DEL", .. load.Names(24)]))
        {
            Prepare = static (fixture, _) => fixture.Replica.Gate.Reset(),
        },
        new("reads that wait for the leader", static load => Request(["EXISTS", .. load.Names(24)]))
        {
            Prepare = static (fixture, _) =>
            {
                fixture.Replica.HasLease = false;
                fixture.Replica.Gate.Reset();
            },
        },
        new("queued commands", static load => "MULTI\r\n" + load.Requests("DEL", 4)),
        new("queued local commands", static load => "MULTI\r\n" + load.Requests("ECHO", 160, namesPerRequest: 1)),
        new("watched keys that exist", static load => Repeat(Request("WATCH", Text(load)), load.Bytes / (110 + load.NameBytes)))
        {
            Prepare = static (fixture, load) => Run(fixture, ["SET", Text(load), "v"]),
        },
        new("watched keys that are absent", static load => (load with { Bytes = load.Bytes / 2 }).Requests("WATCH", 150)),
        new("blocked keys", static load => Request(["BLPOP", .. (load with { Bytes = load.Bytes / 2 }).Names(130), "0"])),
        new("blocked consumers", static load => Request(
            ["XREADGROUP", "GROUP", Text(load), "c", "BLOCK", "0", "STREAMS", .. Streams, .. Streams.Select(static _ => ">")]))
        {
            Prepare = static (fixture, load) =>
                Run(fixture, [.. Streams.Select(key => new[] { "XGROUP", "CREATE", key, Text(load), "$", "MKSTREAM" })]),
            Clients = 25,
            LeastBytes = 1024 * 1024,
        },
        new("subscriptions", static load => load.Requests("SUBSCRIBE", 256)),
        new("patterns", static load => load.Requests("PSUBSCRIBE", 256)),
        new("shard channels", static load => load.Requests("SSUBSCRIBE", 256)),
        new("half-sent commands on the Sentinel port", static load => Request("PING", Text(load, 6000))[..^3])
        {
            UsesSentinelPort = true,
            Clients = Connections,
        },
        new("former subscriptions", static load => Times(load, 8).Requests("SUBSCRIBE", 256) + "UNSUBSCRIBE\r\n" + Done)
        {
            LeastBytes = 0,
        },
        new("former pipelines", static _ => "CLIENT REPLY OFF\r\n" + Repeat("DEL k\r\n", 9000) + Done)
        {
            LeastBytes = 0,
        },
        new("unread messages", static _ => Subscribe) { Reads = false, Follow = Publish, Clients = 32 },
        new("unread messages of other servers", static _ => Subscribe) { Reads = false, Follow = Broadcast },
        new("unread lines of MONITOR", static _ => "MONITOR\r\n")
        {
            Reads = false,
            Follow = static (fixture, load) =>
                Run(fixture, [.. (load with { NameBytes = 1000 }).Names(100).Select(static key => new[] { "GET", key })]),
        },
        new("tracked keys", static load => "CLIENT TRACKING ON\r\n" + load.Requests("MGET", 200)),
        new("tracked prefixes", static load => Request(
            ["CLIENT", "TRACKING", "ON", "BCAST", .. load.Names(256).Take(128).SelectMany(static name => new[] { "PREFIX", name + "!" })]))
        {
            Clients = 100,
        },
        new("cursors", static load => Repeat("FT.AGGREGATE i * LOAD * WITHCURSOR COUNT 1\r\n", load.Bytes / 50_000))
        {
            Prepare = FillIndex,
            Clear = static fixture => fixture.Context.Search.Cursors.Expire(long.MaxValue),
        },
        new("slow log", static load => (load with { NameBytes = Math.Min(load.NameBytes, 128) }).Requests("EXISTS", 40))
        {
            Prepare = static (fixture, _) => Run(fixture, ["CONFIG", "SET", "slowlog-log-slower-than", "0", "slowlog-max-len", "10000"]),
            Clear = static fixture => fixture.Context.SlowLog.Clear(),
        },
        new("ACL log", static load => Request("CLIENT", "SETNAME", new string('n', 1024))
            + Request("CLIENT", "SETINFO", "LIB-NAME", new string('n', 1024))
            + Join((load with { NameBytes = 1024 }).Names(20_000).Select(static user => Request("AUTH", user, "x"))))
        {
            Clear = static fixture => fixture.Context.Denials.Clear(),
            LeastBytes = 512 * 1024,
        },
        new("compiled scripts", static load => Join(Scripts(load).Select(static script => Request("EVAL_RO", script, "0"))))
        {
            Prepare = static (fixture, load) =>
                Run(fixture, [.. Scripts(load).Select(static script => new[] { "SCRIPT", "LOAD", script })]),
            Clear = static fixture => fixture.Replica.State.ReadingEngines.Clear(),
            LeastBytes = 512 * 1024,
        },
        new("unread replies", static _ => "LRANGE list 0 -1\r\n") { Reads = false, Prepare = FillList, Clients = 8 },
        new("unread replies of writes", static _ => "MULTI\r\nDEL none\r\nLRANGE list 0 -1\r\nEXEC\r\n")
        {
            Clients = 4,
            Reads = false,
            Prepare = FillList,
        },
        new("unread values that have changed", static load => $"GET {load.Client}\r\n")
        {
            Reads = false,
            Prepare = WriteValues,
            Follow = WriteValues,
            Clients = 16,
        },
        new("pipelines whose replies are not read", static load => load.Requests("ECHO", 20, namesPerRequest: 1))
        {
            Reads = false,
            Clients = 4,
        },
    ];

    /// <summary>The number of clients, if the kind needs many; null to try one and many.</summary>
    public int? Clients { get; init; }

    /// <summary>False if the clients read nothing.</summary>
    public bool Reads { get; init; } = true;

    public bool UsesSentinelPort { get; init; }

    /// <summary>The least growth of the heap and of the share; 0 if the clients take the <see cref="DoneName"/>.</summary>
    public int LeastBytes { get; init; } = TotalBytes / 4;

    /// <summary>Runs before the heap is first measured, with the load of the first client.</summary>
    public Action<GatewayFixture, HoldingLoad>? Prepare { get; init; }

    /// <summary>Runs after the clients have sent their requests, with the load of all of them.</summary>
    public Action<GatewayFixture, HoldingLoad>? Follow { get; init; }

    /// <summary>Frees what is meant to outlive the clients.</summary>
    public Action<GatewayFixture>? Clear { get; init; }

    /// <summary>Unlike <see cref="RawClient.Wire"/>, leaves no long arrays in the pool, which would free them in a test.</summary>
    public static string Request(params string[] arguments) =>
        Join([$"*{arguments.Length}\r\n", .. arguments.SelectMany(static text => new[] { $"${text.Length}\r\n", text, "\r\n" })]);

    public static string Join(IEnumerable<string> texts) => new StringBuilder().AppendJoin("", texts).ToString();

    private static string[] Streams => [.. Enumerable.Range(0, 400).Select(static i => $"s{i}")];

    private static string Repeat(string text, int count) => Join(Enumerable.Repeat(text, count));

    private static string Text(HoldingLoad load, int lengthMax = int.MaxValue) => new('t', Math.Min(load.NameBytes, lengthMax));

    /// <summary>Many clients that free their memory at once can each use more of it.</summary>
    private static HoldingLoad Times(HoldingLoad load, int factor) => load with { Bytes = Math.Min(TotalBytes, factor * load.Bytes) };

    private static IEnumerable<string> Scripts(HoldingLoad load) => Enumerable.Range(0, load.NameBytes < 100 ? 2000 : 60)
        .Select(i => $"local n = {i} {Repeat("n = n + 1 ", Math.Min(load.NameBytes, 3900) / 10)}return n");

    private static void Run(GatewayFixture fixture, params string[][] commands)
    {
        using var client = new RawClient(fixture.Endpoint);
        client.RequireAll(commands);
    }

    private static void FillList(GatewayFixture fixture, HoldingLoad load) => Run(
        fixture, [.. load.Names(8).Chunk(16 * 1024 / load.NameBytes).Select(static part => (string[])["RPUSH", "list", .. part])]);

    private static void FillIndex(GatewayFixture fixture, HoldingLoad load)
    {
        Run(fixture, ["FT.CREATE", "i", "SCHEMA", "n", "NUMERIC"]);
        Run(fixture, [.. (load with { Bytes = 50_000 }).Names(40).Select(static text => new[] { "HSET", text[..8], "t", text })]);
    }

    private static void WriteValues(GatewayFixture fixture, HoldingLoad load) => Run(
        fixture,
        [.. Enumerable.Range(0, 16).SelectMany(static key => (string[][])[["DEL", $"{key}"], ["SETRANGE", $"{key}", "500000", "x"]])]);

    private static void Publish(GatewayFixture fixture, HoldingLoad load)
    {
        foreach (var message in load.Names(200))
            fixture.Context.Channels.Publish(ChannelKind.Channel, "c"u8, Encoding.ASCII.GetBytes(message));
    }

    private static void Broadcast(GatewayFixture fixture, HoldingLoad load)
    {
        var batches = new PublicationBuffer();
        foreach (var message in load.Names(200))
            batches.Add(PublicationKind.Message, "c"u8, Encoding.ASCII.GetBytes(message));
        while (batches.Bytes > 0)
            fixture.Replica.BroadcastToGateway(batches.Take().ToArray());
    }
}
