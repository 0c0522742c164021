using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;
using AkkaKv.Verification;

namespace AkkaKv.Simulation.Shards;

/// <summary>A cluster client that issues one random operation at a time, and records it in the history of its key.</summary>
internal sealed class ShardedClient(SimulatedDeployment deployment, int number, Prng random)
{
    private const string UndeclaredWrite = "return redis.call('set', ARGV[1], ARGV[2])";

    /// <summary>A token that begins with <c>$</c> stands for a key of one type, and <c>?</c> for a number.</summary>
    private static readonly string[] ScratchCommands =
    [
        "MSET $k ? $j ?", "SET $k ? PX ?", "INCR $k", "APPEND $j ?", "SETRANGE $j 1 ?", "SETBIT $j 3 1", "GETDEL $k", "PERSIST $k",
        "RENAME $k $j", "COPY $h $h REPLACE DB 1", "MOVE $j 1", "DEL $k $h", "PEXPIRE $l ?", "RPUSH $l ? ?", "LMOVE $l $l LEFT RIGHT",
        "LTRIM $l 1 4", "HSET $h a ? b ?", "HPEXPIRE $h ? FIELDS 1 a", "HPERSIST $h FIELDS 1 a", "SADD $s ? ?", "SPOP $s 2",
        "SUNIONSTORE $s $s", "ZADD $z ? a ? b", "ZPOPMIN $z", "XADD $x MAXLEN 2 * a ?", "XGROUP CREATE $x g 0 MKSTREAM",
        "XREADGROUP GROUP g a NOACK STREAMS $x >",
    ];

    /// <summary>
    /// Each line changes one key, which stays long enough for its changes to be sent as patches. <c>!</c> stands for a long text, and
    /// <c>#</c> for one that ends the insertion order of a hash or set, which is never patched.
    /// </summary>
    private static readonly string[] BusyCommands =
    [
        "SETRANGE $K 90 ?; SETBIT $K ? 1; PEXPIRE $K 9000",
        "RPUSH $L ! ! ?; LTRIM $L -7 -1",
        "HSET $H a # b ! c ?; HPEXPIRE $H ? FIELDS 1 c",
        "SADD $S # ! ?; SPOP $S",
        "ZADD $Z 0 ! ? ?; ZREMRANGEBYRANK $Z 3 3",
        "XGROUP CREATE $X g 0 MKSTREAM; XADD $X MAXLEN 4 * a !; XREADGROUP GROUP g c COUNT 1 STREAMS $X >; XAUTOCLAIM $X g d 0 0",
    ];

    /// <summary>The <see cref="BusyCommands"/> of a plan that uses module types. <c>%</c> stands for a JSON string of 1 KB.</summary>
    private static readonly string[] BusyModuleCommands =
    [
        "JSON.SET $J . [] NX; JSON.ARRAPPEND $J . % % % ?; JSON.ARRINSERT $J . 1 ?; JSON.ARRTRIM $J . -9 -1",
        "BF.INSERT $B CAPACITY 4000 ITEMS ?; BF.ADD $B ?",
        "CF.INSERT $C CAPACITY 4000 ITEMS ? ?; CF.DEL $C ?",
        "CMS.INITBYDIM $M 1024 2; CMS.INCRBY $M ? ?",
        "TOPK.RESERVE $T 3 256 2 0.9; TOPK.INCRBY $T ? ? ? ?",
        "TDIGEST.CREATE $D; TDIGEST.ADD $D ? ? ?",
        "VADD $V VALUES 2 ? ? a SETATTR !; VADD $V VALUES 2 ? ? b SETATTR %; VADD $V VALUES 2 ? ? c; VSETATTR $V c ?; VREM $V a",
        "FT.SUGADD $U a 1 PAYLOAD %; FT.SUGADD $U B ? INCR; FT.SUGADD $U c ? PAYLOAD !; FT.SUGADD $U ! ?; FT.SUGDEL $U !",
    ];

    public SimulatedSlotRouter Router { get; } = new(deployment, random.Fork());

    public bool IsIdle { get; private set; } = true;

    /// <summary>The number of transactions with a watched key that were executed.</summary>
    public int Transactions { get; private set; }

    private ShardedKeys Keys => deployment.Keys;

    public void Begin() => ScheduleNext();

    /// <summary>Encodes one command for a database.</summary>
    private static OperationWriter Encode(int database, Action<OperationWriter> write)
    {
        var (original, result) = (new OperationWriter(), new OperationWriter());
        write(original);
        var bytes = original.Written;
        Invariant.Holds(new OperationReader().TryRead(ref bytes, out var command));
        result.Write(command.Operation, command.Arguments, Limits.ValueBytesMax, database);
        return result;
    }

    private void ScheduleNext()
    {
        IsIdle = true;
        deployment.Timeline.After(Timeline.Milliseconds(deployment.Plan.ThinkMilliseconds * (0.1 + (2 * random.NextDouble()))), Act);
    }

    private void Act()
    {
        if (deployment.ClientsStop) return;
        if (deployment.Plan.UsesModuleTypes && deployment.Stores[0].Data?.Level is not >= FeatureLevel.V7)
        {
            ScheduleNext();
            return;
        }

        IsIdle = false;
        if (random.Chance(deployment.Plan.UsesModuleTypes && !deployment.IsHealed ? 0.5 : 0.25))
        {
            WriteScratch();
            return;
        }

        var key = Keys.Pick();
        if (key.Expires ? key.Uses > 1 : random.Chance(0.4)) Read(key);
        else if (key.Expires || !key.Register.IsString || random.Chance(0.7)) Write(key);
        else if (random.Chance(0.7)) Watch(key);
        else WriteUndeclared(key);
    }

    /// <summary>Changes keys without a history. <see cref="MovedKeyChecks"/> compares them at each move.</summary>
    private void WriteScratch()
    {
        var index = random.Next(ShardedKeys.Slots.Count);
        var flushes = deployment.Plan.Flushes && !deployment.IsHealed && random.Chance(0.05);
        if (!flushes && (deployment.Plan.UsesModuleTypes || random.Chance(0.4)))
        {
            var moving = ShardedKeys.Slots.ToList().FindIndex(slot => deployment.Stores.Any(store => IsLeaving(store, slot)));
            var lines = deployment.Plan.UsesModuleTypes ? BusyModuleCommands : BusyCommands;
            var line = lines[random.Next(lines.Length)];
            WriteScratch(moving < 0 ? index : moving, $"{line}; {line}".Split("; "));
            return;
        }

        WriteScratch(index, [flushes ? "FLUSHDB" : ScratchCommands[random.Next(ScratchCommands.Length)]]);

        static bool IsLeaving(SimulatedShard store, int slot) => store.State?.Leaving.Contains(slot) == true;
    }

    /// <summary>Executes commands one after the other, for keys of one of the <see cref="ShardedKeys.Slots"/>.</summary>
    private void WriteScratch(int index, string[] templates)
    {
        var tokens = Array.ConvertAll(templates[0].Split(' '), token => token switch
        {
            "?" => FormattableString.Invariant($"{1 + random.Next(400)}"),
            "%" => $"\"{new string('.', 1_000)}\"",
            "!" or "#" => new string((char)('a' + random.Next(3)), token == "!" ? 32 : NameMap.SequencedLengthMax + 1),
            ['$', var type] when char.IsUpper(type) => $"{ShardedKeys.ScratchKeyOf(index)}.{type}",
            ['$', var type] => FormattableString.Invariant($"{ShardedKeys.ScratchKeyOf(index)}.{type}{random.Next(2)}"),
            _ => token,
        });
        var command = Encode(ShardedKeys.ScratchDatabase, writer => writer.Add(tokens));
        Router.Write(ShardedKeys.Slots[index], command.Take(), null, (_, _) =>
        {
            if (templates.Length > 1 && !deployment.ClientsStop) WriteScratch(index, templates[1..]);
            else ScheduleNext();
        });
    }

    private void Read(ShardedKey key)
    {
        var (operation, value) = (Invoke(key, OperationKind.Get, null), (string?)null);
        Router.Read(key, (_, item) => value = key.ValueOf(item), connection =>
        {
            if (connection is not null) Record(key, operation, value);
            ScheduleNext();
        });
    }

    private void Write(ShardedKey key)
    {
        var (value, expected) = (Keys.NextValue(), key.History.FindLast(static last => last.Kind == OperationKind.Set)?.Input);
        var kind = key.Expires ? OperationKind.Set : key.Register.Choose(random.Next(6), wasSeen: expected is not null);
        int? milliseconds = key.Expires ? 20 + random.Next(1_200) : null;
        var command = Encode(key.Database, writer =>
        {
            if (key.Register is ModuleRegister module && key.History.Exists(IsAcknowledgedWrite))
                module.WriteToExisting(writer, kind, key.Name, value, expected);
            else
                key.Register.Write(writer, kind, key.Name, value, expected, milliseconds);
        });
        var operation = Invoke(key, kind, RegisterModel.HasInput(kind) ? value : null) with { Expected = expected };
        Submit(key, operation, command, null, reply => Record(key, operation, key.Register.OutputOf(kind, reply)));

        static bool IsAcknowledgedWrite(RecordedOperation earlier) => earlier is { IsUnknown: false, Kind: not OperationKind.Get };
    }

    /// <summary>Writes a key in a script that does not declare it, and therefore fails instead of being redirected.</summary>
    private void WriteUndeclared(ShardedKey key)
    {
        var operation = Invoke(key, OperationKind.Set, Keys.NextValue());
        var command = Encode(key.Database, writer => writer.Add("EVAL", UndeclaredWrite, "0", key.Name, operation.Input!));
        Submit(key, operation, command, null, _ => Record(key, operation, null), tolerated: "non local key");
    }

    /// <summary>Watches a key, and replaces it after a delay in which its slot may move away and back.</summary>
    private void Watch(ShardedKey key)
    {
        var (seen, condition) = ((string?)null, WatchCondition.Violated);
        Router.Read(
            key, (state, item) => (seen, condition) = (key.ValueOf(item), WatchCondition.Of(item, state.AppliedIndex, state.Features)),
            connection =>
            {
                var (watchedAt, delay) = (Keys.NextLogicalTime(), Timeline.Milliseconds(random.Next(random.Chance(0.2) ? 400 : 10)));
                if (connection is null || condition.UnchangedUpTo is null) ScheduleNext();
                else deployment.Timeline.After(delay, () => Replace(key, seen, condition, watchedAt, connection));
            });
    }

    private void Replace(ShardedKey key, string? seen, WatchCondition condition, long watchedAt, ShardedConnection connection)
    {
        var kind = seen is null ? OperationKind.SetIfAbsent : OperationKind.SetIfEqual;
        var (operation, command) = (Invoke(key, kind, Keys.NextValue()) with { Expected = seen }, new OperationWriter());
        Transaction.Begin(command, Encode(key.Database, writer => writer.Add("SET", key.Name, operation.Input!)), watched: 1);
        Transaction.Watch(command, key.Bytes, condition, key.Database);
        var conflict = key.History.Find(other => other is { Kind: OperationKind.Set, IsUnknown: false } && other.Invoked > watchedAt);
        Submit(key, operation, command, connection, reply =>
        {
            if (reply.IsNull) return;
            if (conflict is not null) throw new SafetyViolationException($"R21: a transaction ran although it had watched {conflict}");
            Transactions++;
            Record(key, operation, "OK");
        });
    }

    /// <param name="tolerated">Part of the error with which the command may fail, without an effect.</param>
    private void Submit(
        ShardedKey key, RecordedOperation operation, OperationWriter command, ShardedConnection? connection, Action<RespValue> onReply,
        string? tolerated = null) => Router.Write(key.Slot, command.Take(), connection, (status, reply) =>
    {
        if (status == ReplyStatus.Uncertain) key.History.Add(operation);
        if (reply is { IsError: false }) onReply(reply);
        else if (reply is not null && (tolerated is null || !reply.Text.Contains(tolerated, StringComparison.Ordinal)))
            throw new SafetyViolationException($"{reply} for {operation}");
        ScheduleNext();
    });

    private RecordedOperation Invoke(ShardedKey key, OperationKind kind, string? input) =>
        new(number, kind, key.Name, input, null, null, Keys.NextLogicalTime(), RecordedOperation.Never);

    private void Record(ShardedKey key, RecordedOperation operation, string? output)
    {
        key.History.Add(operation with { Output = output, Returned = Keys.NextLogicalTime() });
        deployment.Trace.Add(6, number, key.Slot, (int)operation.Kind);
        if (deployment.Trace.RecordsLines) deployment.Trace.Log($"{key.History[^1]}");
    }
}
