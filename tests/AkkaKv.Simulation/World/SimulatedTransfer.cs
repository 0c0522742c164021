using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.World;

/// <summary>
/// A client that transfers money between accounts, each in its own database. It watches two accounts, reads them, and writes both in one
/// transaction. No reader may ever see the total change.
/// </summary>
internal sealed class SimulatedTransfer(SimulatedCluster cluster, int home, Prng random) : IClientReplySink, IClientReadSink
{
    private static readonly byte[][] Accounts = ["account 0"u8.ToArray(), "account 1"u8.ToArray(), "account 2"u8.ToArray()];

    private readonly (long Balance, long Version)[] _seen = new (long, long)[Accounts.Length];
    private SimulatedServer? _server;
    private ClientRequest? _request;

    public bool IsIdle { get; private set; } = true;

    /// <summary>The number of transfers that took effect.</summary>
    public int Committed { get; private set; }

    /// <summary>The number of transfers that aborted because a watched account had changed.</summary>
    public int Aborted { get; private set; }

    /// <summary>Checks that the sum of all accounts is 0.</summary>
    public static void Check(KeyValueState state)
    {
        var sum = Accounts.Select((account, database) => BalanceOf(state.Find(account, database))).Sum();
        if (sum != 0) throw new SafetyViolationException($"R21: the accounts at {state.Applied} sum to {sum} instead of 0");
    }

    public void Begin() => ScheduleNext();

    /// <summary>Handles the loss of the connection.</summary>
    public void OnServerDied(SimulatedServer server)
    {
        if (IsIdle || _server != server) return;
        ScheduleNext();
    }

    public void OnReadable(KeyValueState state)
    {
        _server!.Tiering.RunAsClient(() => ReadBalances(state));
        StartTransfer();
    }

    public void OnRefused(ReplyStatus status) => ScheduleNext();

    public void OnReply(ClientReply reply)
    {
        if (reply.Status == ReplyStatus.Committed && reply.Results.IsEmpty)
        {
            Submit(); // Other requests used up the entry's budget. Resubmit, as a session does.
            return;
        }

        if (reply.Status == ReplyStatus.Committed)
        {
            Invariant.Holds(new ReplyReader().Read(reply.Results.Span, out var result, out _) == OperationStatus.Done);
            if (result!.IsNull) Aborted++;
            else if (!result.IsError) Committed++;
        }

        ScheduleNext();
    }

    private void ScheduleNext()
    {
        IsIdle = true;
        cluster.Timeline.After(Timeline.Milliseconds(cluster.Plan.ThinkMilliseconds * (0.1 + random.NextDouble())), Act);
    }

    private void Act()
    {
        if (cluster.ClientsStop) return;
        _server = cluster.Servers[random.Chance(0.9) ? home : random.Next(cluster.Servers.Length)];
        if (!_server.IsUp || _server.IsPaused)
        {
            ScheduleNext();
            return;
        }

        IsIdle = false;
        var replica = _server.Replica!;
        if (replica.Reads.TryRead(this, static (state, client) => client.ReadBalances(state))) StartTransfer();
        else _server.PostToReplica(() => replica.Read(new ClientRead(ReadScope.WholeStore, default, this)));
    }

    private void ReadBalances(KeyValueState state)
    {
        for (var i = 0; i < Accounts.Length; i++)
        {
            var item = state.Find(Accounts[i], i);
            _seen[i] = (BalanceOf(item), item?.Version.Value ?? Transaction.Absent);
        }
    }

    private void StartTransfer()
    {
        var sum = _seen.Sum(static account => account.Balance);
        if (sum != 0) throw new SafetyViolationException($"R21: a reader sees a partial transfer: the accounts sum to {sum}");
        var from = random.Next(Accounts.Length);
        var to = (from + 1 + random.Next(Accounts.Length - 1)) % Accounts.Length;
        var amount = 1 + random.Next(100);
        var commands = new OperationWriter();
        Write(commands, from, _seen[from].Balance - amount);
        Write(commands, to, _seen[to].Balance + amount);
        _request = Compose(commands, cluster.Mutant.IgnoresWatchedKeys ? [] : [from, to]);

        // The think time lets other clients change the watched accounts.
        var generation = _server!.Generation;
        cluster.Timeline.After(Timeline.Milliseconds(random.NextDouble()), () =>
        {
            if (_server.Generation == generation) Submit();
        });
    }

    private void Submit()
    {
        var (replica, request) = (_server!.Replica!, _request!);
        _server.PostToReplica(() => replica.Submit(request));
    }

    private ClientRequest Compose(OperationWriter commands, int[] watched)
    {
        if (cluster.Mutant.SplitsTransactions) return new ClientRequest(commands.Take(), count: 2, this);
        var writer = new OperationWriter();
        Transaction.Begin(writer, commands, watched.Length);
        foreach (var account in watched) Transaction.Watch(writer, Accounts[account], new(_seen[account].Version), account);
        return new ClientRequest(writer.Take(), count: 1, this);
    }

    private static void Write(OperationWriter commands, int account, long balance)
    {
        commands.Begin(TestCommands.Find("SET"), 2, database: account);
        commands.Add(Accounts[account]);
        commands.Add(balance);
    }

    private static long BalanceOf(Item? item) =>
        item is null ? 0 : RespNumber.TryParse(item.Value, out var balance) ? balance : long.MinValue;
}
