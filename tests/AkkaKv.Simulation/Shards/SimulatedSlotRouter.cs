using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Shards;

/// <summary>A client's connection, which ends with the server's process.</summary>
internal sealed record ShardedConnection(SimulatedShard Shard, SimulatedServer Server, int Generation)
{
    public bool IsOpen => Server.Generation == Generation;
}

/// <summary>
/// Takes the place of one cluster client and of the gateways that it uses: it routes by a slot map that only MOVED corrects, and repeats
/// a command while its slot is paused. It has one command in flight.
/// </summary>
internal sealed class SimulatedSlotRouter(SimulatedDeployment deployment, Prng random)
{
    /// <summary>A command is given up after this many pauses and redirections, so that the client turns to other slots.</summary>
    private const int AttemptsMax = 12;

    private static readonly Operation Type = OperationTable.Named("type");

    /// <summary>The number of the store that is believed to have each slot.</summary>
    private readonly byte[] _stores = new byte[HashSlot.Count];
    private int _attempts;

    public int Redirections { get; private set; }

    /// <summary>The number of times that a read found its slot paused.</summary>
    public int Pauses { get; private set; }

    /// <summary>Connects to a server of the slot's shard. Returns null if none is up, and tries another shard the next time.</summary>
    public ShardedConnection? Connect(int slot)
    {
        var shard = deployment.Stores[_stores[slot]];
        if (shard.PickServer(random) is { } server) return new ShardedConnection(shard, server, server.Generation);
        var other = deployment.Stores[random.Next(deployment.Stores.Count)];
        if (other.State is not null && !deployment.IsRemoved(other)) _stores[slot] = (byte)other.Number;
        return null;
    }

    /// <summary>Executes one command. Its reply is null unless the status is <see cref="ReplyStatus.Committed"/>.</summary>
    /// <param name="connection">The connection to use first; null for any.</param>
    public void Write(int slot, ReadOnlyMemory<byte> command, ShardedConnection? connection, Action<ReplyStatus, RespValue?> done)
    {
        connection ??= Connect(slot);
        if (connection is not { IsOpen: true })
        {
            Finish(ReplyStatus.TryAgain, null);
            return;
        }

        connection.Shard.Submit(connection.Server, command, reply =>
        {
            var results = reply.Results.Span;
            if (reply.Status == ReplyStatus.SlotPaused)
            {
                Repeat(() => Write(slot, command, connection, done), () => Finish(ReplyStatus.SlotPaused, null));
            }
            else if (reply.Status != ReplyStatus.Committed)
            {
                Finish(reply.Status, null);
            }
            else if (results.IsEmpty || results.SequenceEqual(ScriptOnAnyKeys.Mark))
            {
                command = new OperationReader().RemainderOf(command, 0, results, new UndeclaredKeyScripts());
                Repeat(() => Write(slot, command, connection, done), () => Finish(ReplyStatus.TryAgain, null));
            }
            else if (SimulatedShard.Parse(results) is var value && Follows(slot, value))
            {
                Repeat(() => Write(slot, command, null, done), () => Finish(ReplyStatus.TryAgain, null));
            }
            else
            {
                Finish(ReplyStatus.Committed, value);
            }
        });

        void Finish(ReplyStatus status, RespValue? value)
        {
            _attempts = 0;
            done(status, value);
        }
    }

    /// <summary>Reads a key from local memory if possible, and otherwise through the replica.</summary>
    /// <param name="read">Only its last run counts, and only if the read succeeds.</param>
    /// <param name="done">Receives the connection that has served the read; null if the read has failed.</param>
    public void Read(ShardedKey key, Action<KeyValueState, Item?> read, Action<ShardedConnection?> done)
    {
        if (Connect(key.Slot) is not { Server: { IsPaused: false, Replica: { } replica } } connection)
        {
            Finish(null);
            return;
        }

        var (access, redirection) = (SlotAccess.Served, (RespValue?)null);
        var scope = random.Chance(0.8) ? ReadScope.Key : ReadScope.WholeStore;
        if (scope == ReadScope.Key && replica.Reads.TryGet(key.Bytes, item => Admit(replica.State, item), key.Database)) OnRead(true);
        else connection.Shard.Read(connection.Server, scope, key.Bytes, Peek, OnRead);

        void Peek(KeyValueState state) => connection.Server.Tiering.RunAsClient(() => Admit(state, state.Peek(key.Bytes, key.Database)));

        void Admit(KeyValueState state, Item? item)
        {
            using var reply = new ReplyWriter();
            access = state.Shard?.Admit(Type, new OwnedRequest("type", key.Bytes).Arguments, reply) ?? SlotAccess.Served;
            if (access == SlotAccess.Served) read(state, item);
            else if (access == SlotAccess.Elsewhere) redirection = SimulatedShard.Parse(reply.Written.Span);
        }

        void OnRead(bool hasRun)
        {
            if (hasRun && access == SlotAccess.Paused) Pauses++;
            if (hasRun && access == SlotAccess.Elsewhere) Invariant.Holds(Follows(key.Slot, redirection!));
            if (hasRun && access != SlotAccess.Served) Repeat(() => Read(key, read, done), () => Finish(null));
            else Finish(hasRun ? connection : null);
        }

        void Finish(ShardedConnection? served)
        {
            _attempts = 0;
            done(served);
        }
    }

    /// <summary>Updates the slot map if the reply is MOVED.</summary>
    private bool Follows(int slot, RespValue reply)
    {
        if (!reply.IsError || reply.Text.Split(' ') is not ["MOVED", var named, var address]) return false;
        if (named != FormattableString.Invariant($"{slot}")) throw new SafetyViolationException($"{reply} for a key of slot {slot}");
        _stores[slot] = (byte)SimulatedShard.NumberOf(address);
        Redirections++;
        return true;
    }

    private void Repeat(Action again, Action giveUp) =>
        deployment.Timeline.After(Timeline.Milliseconds(++_attempts * 2 * random.NextDouble()), _attempts < AttemptsMax ? again : giveUp);
}
