using System.Globalization;
using System.Text;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;
using AkkaKv.Verification;

namespace AkkaKv.Simulation.Shards;

/// <summary>A <see cref="World.Register"/> in one of the databases. If it expires, it is written only once.</summary>
internal sealed class ShardedKey(string name, int database)
{
    public string Name => name;

    public int Database => database;

    public Register Register { get; } = Register.Of(name);

    /// <summary>The key that stores the register.</summary>
    public byte[] Bytes { get; } = Register.Of(name).KeyOf(name);

    public int Slot => HashSlot.Of(Bytes);

    public bool Expires => KeySpace.Expires(name);

    public List<RecordedOperation> History { get; } = [];

    /// <summary>The number of operations that clients have begun.</summary>
    public int Uses { get; set; }

    public string? ValueOf(Item? item) => Register.ValueOf(item, name);
}

/// <summary>
/// The keys that the clients of a deployment contend for, and their histories. A key is retired after a while, and then stays in the
/// store and moves with its slot.
/// </summary>
internal sealed class ShardedKeys
{
    /// <summary>No register is in this database, so it may be flushed.</summary>
    public const int ScratchDatabase = 2;

    private const int ActiveCount = 10;
    private const int UsesMax = 60;
    private const int UnknownMax = 4;

    /// <summary>The hash tags of most keys. The first three are the keys of the collections that registers share.</summary>
    private static readonly string[] Tags = ["hash", "zset", "set", "a", "b", "c"];

    /// <summary>The kinds of register, see <see cref="Register.Of"/>.</summary>
    private readonly string _kinds;
    private readonly List<ShardedKey> _all = [];
    private readonly ShardedKey[] _active;
    private readonly Prng _random;
    private long _logicalTime;
    private long _value;

    public ShardedKeys(Prng random, bool usesModuleTypes)
    {
        _kinds = usesModuleTypes ? ModuleRegister.Kinds : "kkkkfmslexxy";
        _random = random;
        _active = [.. Enumerable.Range(0, ActiveCount).Select(_ => Create())];
    }

    /// <summary>The slots of most keys.</summary>
    public static IReadOnlyList<int> Slots { get; } = [.. Tags.Select(static tag => HashSlot.Of(Encoding.ASCII.GetBytes(tag)))];

    public int Operations => _all.Sum(static key => key.History.Count);

    /// <summary>Returns the name of a key in one of the <see cref="Slots"/> that stores no register.</summary>
    public static string ScratchKeyOf(int index) => $"{{{Tags[index]}}}scratch";

    /// <summary>Returns a strictly increasing time for the invocations and responses in the history.</summary>
    public long NextLogicalTime() => ++_logicalTime;

    /// <summary>
    /// Returns a unique number, far enough from all others that increments do not collide. It never selects the register's script that
    /// writes a key of another slot.
    /// </summary>
    public string NextValue() => (_value += _value % 10_000 == 9_000 ? 2_000 : 1_000).ToString(CultureInfo.InvariantCulture);

    public ShardedKey Pick()
    {
        ref var key = ref _active[_random.Next(_active.Length)];
        if (key.Uses >= UsesMax || key.History.Count(static operation => operation.IsUnknown) >= UnknownMax) key = Create();
        key.Uses++;
        return key;
    }

    /// <summary>Checks I17 as clients see it. The final value of each register counts as one more read.</summary>
    /// <param name="ownerOf">Returns the state of the shard that owns a slot.</param>
    public void Check(Func<int, KeyValueState> ownerOf)
    {
        foreach (var key in _all)
        {
            var (value, now) = (key.ValueOf(ownerOf(key.Slot).Peek(key.Bytes, key.Database)), NextLogicalTime());
            key.History.Add(new RecordedOperation(-1, OperationKind.Get, key.Name, null, null, value, now, NextLogicalTime()));
            var history = key.History;
            if (key.Expires && history.Find(static operation => operation.Kind == OperationKind.Set) is { } write)
            {
                // To the checker, the expiry is one deletion at an unknown time.
                history = [.. history, write with { Kind = OperationKind.Delete, Input = null, Returned = RecordedOperation.Never }];
            }

            if (Checker.Check(history) is not Verdict.Ok and var verdict)
            {
                var detail = verdict == Verdict.Illegal ? Counterexample.Describe(history) : "it is too concurrent to be checked";
                throw new SafetyViolationException($"I17: the history of {key.Name} is not linearizable: {detail}");
            }
        }
    }

    private ShardedKey Create()
    {
        var kind = _kinds[_random.Next(_kinds.Length)];
        var tag = _random.Chance(0.85) ? $"{{{Tags[_random.Next(Tags.Length)]}}}" : "";

        // A stream's register is written by a transaction, whose commands name database 0 themselves.
        _all.Add(new ShardedKey(FormattableString.Invariant($"{kind}{tag}{_all.Count}"), kind != 'e' && _random.Chance(0.25) ? 1 : 0));
        return _all[^1];
    }
}
