using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Sharding;

/// <summary>Shards without replication, each with a real state machine and a real agent. Every step takes one millisecond.</summary>
internal sealed class TestDeployment : IDisposable
{
    private readonly MoveLimits _limits;
    private readonly HeapTable _heap;
    private readonly List<TestLog> _logs = [];
    private readonly List<ShardAgent> _agents = [];
    private long _milliseconds;

    public TestDeployment(int shards, MoveLimits? limits = null, HeapTable? heap = null)
    {
        _limits = limits ?? MoveLimits.Default;
        _heap = heap ?? new HeapTable();
        while (_logs.Count < shards) Add(TestLog.AtLevel(FeatureLevel.Current));
        RunUntil(() => _logs.TrueForAll(log => log.State.Shard!.Directory.Assignable.Count() == shards));
    }

    /// <summary>Sees each call before it is delivered. If it returns false, the call is lost.</summary>
    public Func<ShardCall, bool> Delivers { get; set; } = static _ => true;

    /// <summary>The subcommands of all calls so far.</summary>
    public List<string> Calls { get; } = [];

    /// <summary>The users in the configuration of shard 0.</summary>
    public UserList? ConfiguredUsers { get; set; }

    /// <summary>See <see cref="AgentInputs.IsClusterModeOff"/>.</summary>
    public bool IsClusterModeOff { get; set; }

    public TestLog this[int shard] => _logs[shard];

    /// <summary>True if every shard knows that the plan has been carried out.</summary>
    public bool IsSettled => _logs.Select(static log => log.State.Shard!).All(shard => shard.Listing.IsRemoved
        || (shard is { IsMoving: false, Directory: var known } && known.Plan.Version == Shard(0).Directory.Plan.Version
            && known.Misplaced.IsEmpty && !known.Members.Intersect(known.Plan.Draining).Any()));

    public static string NameOf(ShardCall call) => Encoding.ASCII.GetString(call.Request[1].Span);

    public ShardState Shard(int shard) => _logs[shard].State.Shard!;

    /// <summary>Makes a store the next shard.</summary>
    public void Add(TestLog store)
    {
        var shard = _logs.Count;
        _logs.Add(store);
        _agents.Add(new ShardAgent(_limits, _heap));
        var listing = ShardEncoder.Encode(TestShards.Listing(shard));
        Do<ShardCreate>(0, listing);
        if (shard == 0) return;
        Do<ShardAdd>(0, listing);
        Assert.Equal("OK", Do<ShardJoin>(shard, shard, ShardEncoder.Encode(Shard(0).Directory)));
    }

    public string Do<T>(int shard, params object[] arguments)
        where T : ShardOperation => Submit(shard, ShardOperation.Request<T>(arguments));

    /// <summary>Executes a command at the first shard that does not redirect it. The result is empty if the slot is paused.</summary>
    public string Route(string command) => _logs.Select(log => log.Do(command.Split(' ')))
        .First(static result => !result.StartsWith("-MOVED", StringComparison.Ordinal));

    /// <summary>Returns a line for each visible key of all shards and databases.</summary>
    public List<string> Contents()
    {
        var lines = new List<string>();
        foreach (var log in _logs)
        {
            using var view = log.State.OpenView();
            while (view.TryNext(out var items) && view.Database < Limits.DatabasesMax)
            {
                lines.AddRange(items.ToArray().Where(view.IsVisible)
                    .Select(item => $"{view.Database} {TestLog.Text(item.Key)} {item.ExpireAt} {SnapshotTests.Describe(item)}"));
            }
        }

        return [.. lines.Order(StringComparer.Ordinal)];
    }

    /// <summary>Replaces a shard's state with its snapshot, as a restart does.</summary>
    /// <param name="keepsAgent">True if the leader has not changed.</param>
    public void Reload(int shard, bool keepsAgent = false)
    {
        _logs[shard].Reload();
        if (keepsAgent) return;
        _agents[shard].Dispose();
        _agents[shard] = new ShardAgent(_limits, _heap);
    }

    public void Settle() => RunUntil(() => IsSettled);

    public void RunUntil(Func<bool> isDone)
    {
        for (var steps = 0; !isDone(); steps++)
        {
            Assert.InRange(steps, 0, 100_000);
            Step();
        }
    }

    public void Step()
    {
        _milliseconds++;
        _logs.ForEach(static log => log.Timestamp++);
        var effects = new List<ShardEffect>();
        for (var shard = 0; shard < _logs.Count; shard++)
        {
            if (_logs[shard].State.Shard is null) continue;
            var now = new Instant(_milliseconds * 1_000_000);
            var inputs = new AgentInputs(_logs[shard].State, TestShards.Listing(shard), now, _logs[shard].Timestamp)
            {
                IsClusterModeOff = IsClusterModeOff,
            };
            _agents[shard].Step(inputs with { ConfiguredUsers = shard == 0 ? ConfiguredUsers : null }, effects);
            foreach (var effect in effects) Execute(effect, _logs[shard].State);
            effects.Clear();
        }
    }

    public void Dispose() => _agents.ForEach(static agent => agent.Dispose());

    private void Execute(ShardEffect effect, KeyValueState local)
    {
        if (effect is StateRead read)
        {
            read.Read(local);
            read.Complete(hasRun: true);
            return;
        }

        if (effect is ValueRead load)
        {
            load.Values.Load(isForLog: false, load.Complete);
            return;
        }

        var call = (ShardCall)effect;
        Calls.Add(NameOf(call));
        var result = Delivers(call) ? Submit(call.Shard, call.Request) : null;
        call.Complete(result is null ? null
            : long.TryParse(result, out var number) ? new RespValue(RespKind.Integer, default, number, [])
            : new RespValue(result[0] == '-' ? RespKind.Error : RespKind.SimpleString, TestLog.Bytes(result.TrimStart('-')), 0, []));
    }

    private string Submit(int shard, OwnedRequest request) => _logs[shard].RunEvenIfLarge(
        writer => writer.Write(OperationTable.Find(request.Arguments)!, request.Arguments, Limits.ValueBytesMax));
}
