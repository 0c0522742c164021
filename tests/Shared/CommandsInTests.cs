using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;

namespace AkkaKv;

/// <summary>Commands as tests say them: by name, with texts or bytes.</summary>
internal static class CommandsInTests
{
    private static readonly Dictionary<string, Operation> ByName =
        OperationTable.All.ToDictionary(operation => operation.Name, StringComparer.OrdinalIgnoreCase);

    public static Operation Find(string name) => ByName[name];

    /// <summary>The operation of a request: that of a subcommand, if the second word is one.</summary>
    public static Operation FindFor(params string[] words) =>
        words.Length > 1 && ByName.TryGetValue($"{words[0]}|{words[1]}", out var subcommand) ? subcommand : ByName[words[0]];

    /// <summary>What a server says to a command before it tries it.</summary>
    public static string? ObjectionTo(params string[] words)
    {
        var writer = new OperationWriter();
        writer.Add(words);
        var rest = writer.Written;
        return new OperationReader().TryRead(ref rest, out var command)
            ? command.Operation.Objection(command.Arguments, Limits.KeyBytesMax, Limits.ValueBytesMax)
            : throw new ArgumentException(words[0]);
    }

    /// <summary>Writes a command of words; each letter is one byte.</summary>
    public static void Add(this OperationWriter writer, params string[] words)
    {
        writer.Begin(FindFor(words), words.Length - 1);
        foreach (var word in words.AsSpan(1)) writer.Add(Encoding.Latin1.GetBytes(word));
    }

    public static void Set(this OperationWriter writer, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        writer.Begin(ByName["SET"], 2);
        writer.Add(key);
        writer.Add(value);
    }

    public static void Delete(this OperationWriter writer, ReadOnlySpan<byte> key)
    {
        writer.Begin(ByName["DEL"], 1);
        writer.Add(key);
    }

    public static void IncrementBy(this OperationWriter writer, ReadOnlySpan<byte> key, long increment)
    {
        writer.Begin(ByName["INCRBY"], 2);
        writer.Add(key);
        writer.Add(increment);
    }

    /// <summary>Writes commands as one, if keys still have the versions that were seen.</summary>
    public static void Transaction(this OperationWriter writer, (string Key, long Version)[] watched, params string[] commands)
    {
        var queue = new OperationWriter();
        foreach (var command in commands) queue.Add(command.Split(' '));
        Core.Operations.Transactions.Transaction.Begin(writer, queue, watched.Length);
        foreach (var (key, version) in watched)
            Core.Operations.Transactions.Transaction.Watch(writer, Encoding.Latin1.GetBytes(key), new(version), database: 0);
    }

    public static void FlushAll(this OperationWriter writer) => writer.Add("FLUSHALL");

    public static void OpenSession(this OperationWriter writer, ReplicaId slot, long incarnation) =>
        writer.Add("OPENSESSION", $"{slot.Slot}", $"{incarnation}");
}
