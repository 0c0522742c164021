using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;

namespace AkkaKv.Testing;

/// <summary>Helpers that build commands by name, from strings or bytes.</summary>
internal static class TestCommands
{
    private static readonly Dictionary<string, Operation> ByName =
        OperationTable.All.ToDictionary(operation => operation.Name, StringComparer.OrdinalIgnoreCase);

    public static Operation Find(string name) => ByName[name];

    /// <summary>Returns a request's command, or its subcommand if the second token names one.</summary>
    public static Operation FindFor(params string[] tokens) =>
        tokens.Length > 1 && ByName.TryGetValue($"{tokens[0]}|{tokens[1]}", out var subcommand) ? subcommand : ByName[tokens[0]];

    /// <summary>Returns the error with which a server rejects a command before executing it, or null if the command is valid.</summary>
    public static string? Validate(params string[] tokens) => ValidateAt(FeatureLevel.Current, tokens);

    public static string? ValidateAt(int level, params string[] tokens)
    {
        var writer = new OperationWriter();
        writer.Add(tokens);
        var rest = writer.Written;
        return new OperationReader().TryRead(ref rest, out var command)
            ? command.Operation.Validate(command.Arguments, Limits.KeyBytesMax, Limits.ValueBytesMax, Features.At(level))
            : throw new ArgumentException(tokens[0]);
    }

    /// <summary>Writes a command from its tokens, encoded as Latin-1 so that each character is one byte.</summary>
    public static void Add(this OperationWriter writer, params string[] tokens)
    {
        writer.Begin(FindFor(tokens), tokens.Length - 1);
        foreach (var token in tokens.AsSpan(1)) writer.Add(Encoding.Latin1.GetBytes(token));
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

    /// <summary>Writes a transaction that runs only if the watched keys still have the given versions.</summary>
    public static void Transaction(this OperationWriter writer, (string Key, long Version)[] watched, params string[] commands)
    {
        var queue = new OperationWriter();
        foreach (var command in commands) queue.Add(command.Split(' '));
        Core.Operations.Transactions.Transaction.Begin(writer, queue, watched.Length);
        foreach (var (key, version) in watched)
            Core.Operations.Transactions.Transaction.Watch(writer, Encoding.Latin1.GetBytes(key), new(version), database: 0);
    }

    public static void FlushAll(this OperationWriter writer) => writer.Add("FLUSHALL");

    public static void OpenSession(this OperationWriter writer, ReplicaId ordinal, long incarnation) =>
        writer.Add("OPENSESSION", $"{ordinal.Ordinal}", $"{incarnation}");
}
