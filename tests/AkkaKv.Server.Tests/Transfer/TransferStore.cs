using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Shards;
using AkkaKv.RespClient;
using AkkaKv.Server.Tests.Processes;
using AkkaKv.Server.Tests.RoundTrip;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Transfer;

/// <summary>A store with one server process, which may become a shard.</summary>
internal sealed class TransferStore : IDisposable
{
    private readonly ProcessCluster _cluster;
    private readonly FailoverConnection _connection;

    public TransferStore(bool isClusterMode, string settings = "")
    {
        _cluster = new ProcessCluster(1, SettingsOf(isClusterMode, settings));
        _connection = Server.ConnectConsole();
        Server.Start();
    }

    public ServerUnderTest Server => _cluster[1];

    public ServerAddress Address => Server.ToAddress();

    private ShardReport Report => ShardReport.Parse(_connection.Execute("SHARD", "STATE"));

    public string Call(string command) => _connection.Execute(command.Split(' ')).ToString();

    /// <summary>Waits until the store accepts a write, which empties it.</summary>
    public Task WaitUntilReadyAsync() => Server.ExpectAsync("FLUSHALL", "+OK");

    /// <summary>Ends the deployment whose last shard this store is. The server restarts without its additional settings.</summary>
    public async Task DissolveAsync()
    {
        foreach (var isClusterMode in (bool[])[false, true])
        {
            Server.Kill();
            _cluster.Configure(SettingsOf(isClusterMode, ""));
            Server.Start();
            await Server.ExpectAsync("DEL absent", ":0");
            await EventuallyAsync(() => Report is { State: null, Listing: not null }, "the store is in no deployment");
        }
    }

    /// <summary>A store can accept writes before it knows the addresses that it announces.</summary>
    public Task WaitUntilListedAsync() => EventuallyAsync(() => Report.Listing is not null, "the store has a listing");

    public Task EventuallyAsync(Func<bool> condition, string what) => Server.Process.EventuallyAsync(condition, what);

    /// <summary>Makes another store a shard of the deployment whose shard 0 this store is or becomes.</summary>
    public async Task AddAsync(TransferStore other)
    {
        await EventuallyAsync(() => Report.Level >= Core.FeatureLevel.V5 && other.Report.Level >= Core.FeatureLevel.V5, "shards work");
        Assert.Equal("OK", _connection.Execute([.. Arg.Command("SHARD", "CREATE"), ShardEncoder.Encode(Report.Listing!)]).Text);
        var added = _connection.Execute([.. Arg.Command("SHARD", "ADD"), ShardEncoder.Encode(other.Report.Listing!)]).Items;
        Assert.Equal("OK", other._connection.Execute([.. Arg.Command("SHARD", "JOIN", added[0].Text), added[1].Bytes]).Text);
        await EventuallyAsync(() => Report.State!.Directory.Shards[^1].HasJoined, "the shard has joined");
    }

    /// <summary>Takes only the first step of a replacement, after which this shard lists the successor.</summary>
    public void Abandon(int shard, TransferStore successor)
    {
        var state = Report.State!;
        using var client = new ShardClient([Address]);
        client.Submit(new Replacement(state.Directory, shard, successor.Report.Listing!).Abandon(state, [state]));
    }

    /// <summary>Waits until the shard knows of no unfinished move, and of this many shards with slots.</summary>
    public Task WaitUntilSettledAsync(int shards) => EventuallyAsync(
        () => Report.State is { IsMoving: false, Directory: { Misplaced.IsEmpty: true } directory }
            && directory.Members.Count(id => !directory.Slots.SlotsOf(id).IsEmpty) == shards && directory.Members.Count() == shards,
        $"the slots are divided among {shards} shards");

    public List<string> ReadContent(IEnumerable<string> scripts)
    {
        using var client = StoreContent.Connect(Server);
        return StoreContent.Read(client, scripts);
    }

    public void Dispose()
    {
        _connection.Dispose();
        _cluster.Dispose();
    }

    private static string SettingsOf(bool isClusterMode, string others) =>
        $"redis-cluster = {(isClusterMode ? "on" : "off")}, {Patience.SingleServer}\n{others}";
}
