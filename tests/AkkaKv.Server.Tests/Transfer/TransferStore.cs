using System.Diagnostics.CodeAnalysis;
using AkkaKv.Cli;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Shards;
using AkkaKv.Server.Commands.Import;
using AkkaKv.Server.Tests.Processes;
using AkkaKv.Server.Tests.RoundTrip;

namespace AkkaKv.Server.Tests.Transfer;

/// <summary>A store with one server process, which may become a shard.</summary>
internal sealed class TransferStore : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly FailoverConnection _connection;
    private readonly string _config;
    private ServerProgram _server;

    public TransferStore(bool isClusterMode)
    {
        (_config, var ports) = _folder.Configure(1);
        File.AppendAllText(_config, $"akkakv.redis-cluster = {(isClusterMode ? "on" : "off")}\n");
        Address = new ServerAddress("127.0.0.1", ports[1]);
        _connection = Terminal.Connect([Address]);
        Start();
    }

    public ServerAddress Address { get; }

    public string Data => _folder.At("data");

    private ShardReport Report => ShardReport.Parse(_connection.Execute("SHARD", "STATE"));

    public string Call(string command) => _connection.Execute(command.Split(' ')).ToString();

    [MemberNotNull(nameof(_server))]
    public void Start() => _server = new ServerProgram("--config", _config, "--server", "1", "--data", Data);

    /// <summary>Waits until the store accepts a write, which empties it.</summary>
    public Task WaitUntilReadyAsync() =>
        _server.EventuallyAsync(async () => await RedisClient.SendAsync(Address.Port, "FLUSHALL") == "+OK", "the store serves");

    public Task EventuallyAsync(Func<bool> condition, string what) => _server.EventuallyAsync(() => Task.FromResult(condition()), what);

    /// <summary>Makes another store a shard of the deployment whose shard 0 this store is or becomes.</summary>
    public async Task AddAsync(TransferStore other)
    {
        await EventuallyAsync(() => Report.Level >= Core.FeatureLevel.V5 && other.Report.Level >= Core.FeatureLevel.V5, "shards work");
        Assert.Equal("OK", _connection.Execute([.. Arg.Command("SHARD", "CREATE"), ShardEncoder.Encode(Report.Listing!)]).Text);
        var added = _connection.Execute([.. Arg.Command("SHARD", "ADD"), ShardEncoder.Encode(other.Report.Listing!)]).Items;
        Assert.Equal("OK", other._connection.Execute([.. Arg.Command("SHARD", "JOIN", added[0].Text), added[1].Bytes]).Text);
        await EventuallyAsync(() => Report.State!.Directory.Shards[^1].HasJoined, "the shard has joined");
    }

    /// <summary>Waits until the shard knows of no unfinished move, and of this many shards with slots.</summary>
    public Task WaitUntilSettledAsync(int shards) => EventuallyAsync(
        () => Report.State is { IsMoving: false, Directory: { Misplaced.IsEmpty: true } directory }
            && directory.Members.Count(id => !directory.Slots.SlotsOf(id).IsEmpty) == shards && directory.Members.Count() == shards,
        $"the slots are divided among {shards} shards");

    public List<string> ReadContent(IEnumerable<string> scripts)
    {
        using var client = new BinaryClient(Address.Port);
        return StoreContent.Read(client, scripts);
    }

    public async Task StopAsync()
    {
        _server.Terminate();
        await _server.ExitCodeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _connection.Dispose();
        await _server.DisposeAsync();
        _folder.Dispose();
    }
}
