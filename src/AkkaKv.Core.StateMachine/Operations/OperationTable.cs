using System.Collections.Immutable;
using System.Text;
using AkkaKv.Core.Modules;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>The commands of all modules.</summary>
internal static class OperationTable
{
    /// <summary>The exclusive upper bound of codes. The log encodes the database in the bits above it.</summary>
    internal const int CodesMax = 4096;

    private const int NameBytesMax = 64;

    /// <summary>All commands, including the internal ones, ordered by code.</summary>
    public static ImmutableArray<Operation> All { get; } =
        [.. ModuleTable.All.SelectMany(static module => module.CreateOperations()).OrderBy(static operation => operation.Code)];

    private static Dictionary<string, Operation>.AlternateLookup<ReadOnlySpan<char>> ByName { get; } =
        All.ToDictionary(static operation => operation.Name, StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>Returns the command with this <see cref="CommandSpec.Name"/>, which must exist.</summary>
    public static Operation Named(string name) => ByName[name];

    /// <summary>Returns the instance of a command class.</summary>
    internal static T Get<T>()
        where T : Operation => Of<T>.Operation;

    /// <summary>Returns the command that a request names, ignoring case; null if there is none.</summary>
    internal static Operation? Find(RequestArguments arguments)
    {
        Span<char> name = stackalloc char[NameBytesMax];
        if (!TryLower(arguments[0], name, out var length)) return null;
        if (ByName.TryGetValue(name[..length], out var operation) || arguments.Count == 1) return operation;
        name[length++] = '|';
        return TryLower(arguments[1], name[length..], out var more) && ByName.TryGetValue(name[..(length + more)], out operation)
            ? operation
            : null;
    }

    private static bool TryLower(ReadOnlySpan<byte> token, Span<char> lower, out int length)
    {
        length = 0;
        return token.Length < lower.Length && Ascii.ToLower(token, lower, out length) == System.Buffers.OperationStatus.Done;
    }

    private static class Of<T>
        where T : Operation
    {
        public static readonly T Operation = All.OfType<T>().Single();
    }
}
