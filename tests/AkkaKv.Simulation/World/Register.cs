using System.Globalization;
using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.RedisTypes.Sets;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;
using AkkaKv.Verification;

namespace AkkaKv.Simulation.World;

/// <summary>
/// Maps a register to a data type: a string key, a hash field, a set member, a sorted set score, a list, or the single entry of a stream.
/// This lets the same linearizability checks cover every type. <see cref="ModuleRegister"/> has the other types.
/// </summary>
internal abstract class Register
{
    private static readonly Register Key = new KeyRegister();
    private static readonly Register Field = new FieldRegister();
    private static readonly Register Score = new ScoreRegister(memberBytes: 0);
    private static readonly Register ScoreOnItsOwnPage = new ScoreRegister(memberBytes: Page.OnlyPageBytesMax / 2);

    /// <summary>A member fills most of a page. A longer one exceeds it, and such a page is never changed in place.</summary>
    private static readonly Register ScoreChangedInPlace = new ScoreRegister(memberBytes: Page.BytesMax * 7 / 8);

    private static readonly Register Member = new MemberRegister();
    private static readonly Register List = new ListRegister();
    private static readonly Register Entry = new EntryRegister();

    /// <summary>Returns the register kind that the first letter of the name selects.</summary>
    public static Register Of(string name) => name[0] switch
    {
        'f' or 'y' => Field,
        'm' => Score,
        'n' => ScoreOnItsOwnPage,
        'p' => ScoreChangedInPlace,
        's' => Member,
        'l' => List,
        'e' => Entry,
        var other => ModuleRegister.Find(other) ?? Key,
    };

    /// <summary>Whether the register is a string key, which can hold any value.</summary>
    public virtual bool IsString => false;

    /// <summary>Returns the key that stores the register.</summary>
    public virtual byte[] KeyOf(string name) => Encoding.ASCII.GetBytes(name);

    /// <summary>Extracts the register's value from the item of its key; null if it is absent.</summary>
    public abstract string? ValueOf(Item? item, string name);

    /// <summary>Selects a kind of write.</summary>
    /// <param name="number">A random number from 0 to 5.</param>
    /// <param name="wasSeen">Whether a client has seen a value in the register.</param>
    public virtual OperationKind Choose(int number, bool wasSeen) => number switch
    {
        0 => OperationKind.Delete,
        1 => OperationKind.Increment,
        2 => OperationKind.SetIfAbsent,
        _ => OperationKind.Set,
    };

    /// <summary>Writes the command for an operation.</summary>
    /// <param name="milliseconds">The time to live; null for none.</param>
    public abstract void Write(
        OperationWriter commands, OperationKind kind, string name, string value, string? expected, int? milliseconds);

    /// <summary>Converts a reply to the output that the linearizability checker expects.</summary>
    public virtual string? OutputOf(OperationKind kind, RespValue reply) =>
        reply.IsNull ? null : kind == OperationKind.SetIfAbsent ? (reply.Text == "1" ? "OK" : null) : reply.Text;

    private static string Text(ReadOnlySpan<byte> bytes) => Encoding.ASCII.GetString(bytes);

    private sealed class KeyRegister : Register
    {
        public override bool IsString => true;

        public override string? ValueOf(Item? item, string name) => item is null ? null : Text(item.Value);

        public override OperationKind Choose(int number, bool wasSeen) =>
            number == 3 && wasSeen ? OperationKind.SetIfEqual : base.Choose(number, wasSeen);

        public override void Write(
            OperationWriter commands, OperationKind kind, string name, string value, string? expected, int? milliseconds)
        {
            var isByScript = milliseconds is null && kind is (OperationKind.Delete or OperationKind.Set) && value[^4] < '4';
            if (isByScript) WriteScript(commands, kind, name, value);
            else if (milliseconds is not null) commands.Add("SET", name, value, "PX", $"{milliseconds}");
            else if (kind == OperationKind.Delete) commands.Add("DEL", name);
            else if (kind == OperationKind.Increment) commands.Add("INCRBY", name, "1");
            else if (kind == OperationKind.SetIfAbsent) commands.Add("SET", name, value, "NX");
            else if (kind == OperationKind.SetIfEqual) commands.Add("SET", name, value, "IFEQ", expected!);
            else commands.Add("SET", name, value);
        }

        public override string? OutputOf(OperationKind kind, RespValue reply) => reply.IsNull ? null : reply.Text;

        /// <summary>
        /// Performs the write in a Lua script, which may or may not declare its key. The script first uses random numbers, table iteration
        /// and concatenation, and sometimes stores the result, so that nondeterminism makes the replicas diverge.
        /// </summary>
        private static void WriteScript(OperationWriter commands, OperationKind kind, string name, string value)
        {
            var number = value[^4] - '0';
            var key = number == 0 ? "ARGV[1]" : "KEYS[1]";
            var call = kind == OperationKind.Delete ? $"redis.call('del', {key})" : $"redis.call('set', {key}, ARGV[#ARGV])";
            var work = $"local t, s = {{}}, '' for i = 1, {9 + number} do t[math.random(99)] = i end "
                + "for k, v in pairs(t) do s = s .. k + v .. ' ' end ";
            var store = number == 0 ? "redis.call('set', 'script', s .. tostring({})) " : "";
            commands.Add("EVAL", $"{work}{store}return {call}", number == 0 ? "0" : "1", name, value);
        }
    }

    private sealed class FieldRegister : Register
    {
        private const string Hash = "hash";

        public override byte[] KeyOf(string name) => [.. "hash"u8];

        public override string? ValueOf(Item? item, string name)
        {
            if (item is not CollectionItem hash) return null;
            var field = HashValue.Of(hash.Elements, hash.Index, timestamp: 0).Find(Encoding.ASCII.GetBytes(name));
            return field.IsFound ? Text(field.Value) : null;
        }

        public override void Write(
            OperationWriter commands, OperationKind kind, string name, string value, string? expected, int? milliseconds)
        {
            if (milliseconds is not null) commands.Add("HSETEX", Hash, "PX", $"{milliseconds}", "FIELDS", "1", name, value);
            else if (kind == OperationKind.Delete) commands.Add("HDEL", Hash, name);
            else if (kind == OperationKind.Increment) commands.Add("HINCRBY", Hash, name, "1");
            else if (kind == OperationKind.SetIfAbsent) commands.Add("HSETNX", Hash, name, value);
            else commands.Add("HSET", Hash, name, value);
        }
    }

    /// <param name="memberBytes">The length to which member names are padded.</param>
    private sealed class ScoreRegister(int memberBytes) : Register
    {
        private const string SortedSet = "zset";

        public override byte[] KeyOf(string name) => [.. "zset"u8];

        public override string? ValueOf(Item? item, string name)
        {
            if (item is not CollectionItem collection) return null;
            var set = SortedSetValue.Of(collection.Elements, collection.Index, timestamp: 0);
            var member = Encoding.ASCII.GetBytes(name.PadRight(memberBytes, '.'));
            return set.TryGetScore(member, out var score) ? score.ToString(CultureInfo.InvariantCulture) : null;
        }

        public override void Write(
            OperationWriter commands, OperationKind kind, string name, string value, string? expected, int? milliseconds)
        {
            name = name.PadRight(memberBytes, '.');
            if (kind == OperationKind.Delete) commands.Add("ZREM", SortedSet, name);
            else if (kind == OperationKind.Increment) commands.Add("ZINCRBY", SortedSet, "1", name);
            else if (kind == OperationKind.SetIfAbsent) commands.Add("ZADD", SortedSet, "NX", value, name);
            else commands.Add("ZADD", SortedSet, value, name);
        }
    }

    /// <summary>A set member, which is either present or absent.</summary>
    private sealed class MemberRegister : Register
    {
        private const string Set = "set";

        public override byte[] KeyOf(string name) => [.. "set"u8];

        public override string? ValueOf(Item? item, string name) =>
            item is CollectionItem set && new SetValue(set.Elements).Has(Encoding.ASCII.GetBytes(name)) ? RegisterModel.Present : null;

        public override OperationKind Choose(int number, bool wasSeen) => number < 3 ? OperationKind.Delete : OperationKind.Add;

        public override void Write(
            OperationWriter commands, OperationKind kind, string name, string value, string? expected, int? milliseconds) =>
            commands.Add(kind == OperationKind.Delete ? "SREM" : "SADD", Set, name);
    }

    /// <summary>A list that clients use as a FIFO queue.</summary>
    private sealed class ListRegister : Register
    {
        public override string? ValueOf(Item? item, string name)
        {
            if (item is not CollectionItem list) return null;
            var elements = new List<string>();
            for (var cursor = list.Elements.First; cursor.IsFound; cursor.MoveNext()) elements.Add(Text(cursor.Value));
            return string.Join(RegisterModel.Separator, elements);
        }

        public override OperationKind Choose(int number, bool wasSeen) =>
            number == 0 ? OperationKind.Delete : number < 3 ? OperationKind.Pop : OperationKind.Push;

        public override void Write(
            OperationWriter commands, OperationKind kind, string name, string value, string? expected, int? milliseconds)
        {
            if (kind == OperationKind.Delete) commands.Add("DEL", name);
            else if (kind == OperationKind.Pop) commands.Add("LPOP", name);
            else commands.Add("RPUSH", name, value);
        }
    }

    /// <summary>A stream with at most one entry. The entry is delivered to a group, whose consumers claim it from each other.</summary>
    private sealed class EntryRegister : Register
    {
        /// <summary>The offset of the value in an entry with one single-letter field.</summary>
        private const int BytesBeforeValue = 4;

        public override string? ValueOf(Item? item, string name)
        {
            if (item is not CollectionItem stream) return null;
            var entry = stream.Elements.First;
            return entry.IsFound ? Text(entry.Value[BytesBeforeValue..]) : null;
        }

        public override OperationKind Choose(int number, bool wasSeen) => number == 0 ? OperationKind.Delete : OperationKind.Set;

        public override void Write(
            OperationWriter commands, OperationKind kind, string name, string value, string? expected, int? milliseconds)
        {
            if (kind == OperationKind.Delete)
            {
                commands.Add("XTRIM", name, "MAXLEN", "0");
                return;
            }

            commands.Transaction(
                [], $"XGROUP CREATE {name} g 0 MKSTREAM", $"XADD {name} MAXLEN 1 * v {value}",
                $"XREADGROUP GROUP g {value[^4]} STREAMS {name} >", $"XAUTOCLAIM {name} g other 50 0 COUNT 2 JUSTID");
        }
    }
}
