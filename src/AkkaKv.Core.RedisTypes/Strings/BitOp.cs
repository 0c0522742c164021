using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

/// <summary>Replies with the length of the result, which is that of the longest source. Shorter sources are padded with zeros.</summary>
internal sealed class BitOp() : Operation(
    74, "bitmap", "BITOP AND|OR|XOR|NOT|DIFF|DIFF1|ANDOR|ONE destkey key [key ...]",
    "Stores the result of a bitwise operation on strings.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory, new KeySpec(2, -1, 1) { Roles = KeyRoles.IntoFirst })
{
    private protected override string EventName => "set";

    private const int ChunkBytes = 16 * 1024;

    private static readonly Rule[] Rules =
    [
        new("AND", BitOperator.And),
        new("OR", BitOperator.Or),
        new("XOR", BitOperator.Xor),
        new("ONE", BitOperator.One),
        new("DIFF", BitOperator.AndNot, SourcesMin: 2),
        new("DIFF1", BitOperator.Or, BitOperator.AndNot, SourcesMin: 2),
        new("ANDOR", BitOperator.Or, BitOperator.And, SourcesMin: 2),
    ];

    private enum BitOperator
    {
        And,
        Or,
        Xor,

        /// <summary>Clears the bits that are set in the source.</summary>
        AndNot,

        /// <summary>Keeps the bits that are set in exactly one source.</summary>
        One,
    }

    protected override string? Check(RequestArguments arguments)
    {
        if (arguments.Is(1, "NOT"u8)) return arguments.Count == 4 ? null : "ERR BITOP NOT must be called with a single source key.";
        if (RuleOf(arguments) is not { } rule) return Errors.Syntax;
        return arguments.Count - 3 >= rule.SourcesMin ? null : $"ERR BITOP {rule.Name} must be called with at least two source keys.";
    }

    internal override void Run(ref Execution x)
    {
        var sources = new Item?[x.Count - 3];
        var length = 0;
        var totalBytes = 0L;
        for (var i = 0; i < sources.Length; i++)
        {
            if (!x.TryFindString(x[i + 3], out sources[i])) return;
            var bytes = sources[i]?.Value.Length ?? 0;
            length = Math.Max(length, bytes);
            totalBytes += bytes;
        }

        if (!x.Budget.TryChargeElements(totalBytes / Limits.ElementBytes) || !x.Budget.TryAdmit(elements: 0, 2L * length)) return;

        // Even an absent source is visited for each chunk, and AND clears the chunk for it.
        var rule = RuleOf(x.Arguments);
        var bytesPerSource = rule?.Others == BitOperator.And ? length / 8 : length / ChunkBytes * Limits.ElementBytes;
        if (!x.Budget.TryChargeRepeats(x.Features, bytesPerSource, sources.Length)) return;

        // The result is built in a pooled buffer and copied, so repeating the command overwrites the destination in place without
        // allocating.
        var buffer = ScratchPool.Rent<byte>(length);
        var result = buffer.AsSpan(0, length);
        if (rule?.WithFirst is not null) sources = [.. sources[1..], sources[0]];
        sources[0]?.Value.CopyTo(result);
        result[(sources[0]?.Value.Length ?? 0)..].Clear();
        if (rule is null) Invert(result);
        else Combine(rule, result, sources);

        var target = x.LookupForWrite(x[2]);
        if (length > 0) x.Write(target, result, Item.NoExpiry);
        else if (target.Item is { } old) x.Remove(old);
        ScratchPool.Return(buffer);
        x.Reply.Integer(length);
    }

    /// <summary>Returns the rule for the requested operator, or null for NOT and unknown operators.</summary>
    private static Rule? RuleOf(RequestArguments arguments)
    {
        foreach (var rule in Rules)
        {
            if (Ascii.EqualsIgnoreCase(arguments[1], rule.Name)) return rule;
        }

        return null;
    }

    /// <summary>Combines the sources chunk by chunk, so that the result stays in the CPU cache while each source is applied.</summary>
    private static void Combine(Rule rule, Span<byte> result, Item?[] sources)
    {
        var duplicates = rule.Others == BitOperator.One ? new byte[Math.Min(ChunkBytes, result.Length)] : [];
        for (var start = 0; start < result.Length; start += ChunkBytes)
        {
            var chunk = result.Slice(start, Math.Min(ChunkBytes, result.Length - start));
            for (var i = 1; i < sources.Length; i++)
            {
                var operation = i == sources.Length - 1 ? rule.WithFirst ?? rule.Others : rule.Others;
                var value = sources[i] is { } item ? item.Value : default;
                value = start < value.Length ? value.Slice(start, Math.Min(chunk.Length, value.Length - start)) : default;
                Combine(operation, chunk, value, duplicates);
                if (operation == BitOperator.And) chunk[value.Length..].Clear();
            }

            if (duplicates.Length == 0) continue;
            Combine(BitOperator.AndNot, chunk, duplicates.AsSpan(0, chunk.Length), default);
            duplicates.AsSpan().Clear();
        }
    }

    private static void Combine(BitOperator operation, Span<byte> result, ReadOnlySpan<byte> value, Span<byte> duplicates)
    {
        var words = MemoryMarshal.Cast<byte, ulong>(value);
        var bytes = words.Length * sizeof(ulong);
        Apply(operation, MemoryMarshal.Cast<byte, ulong>(result), words, MemoryMarshal.Cast<byte, ulong>(duplicates));
        Apply(operation, result[bytes..], value[bytes..], duplicates.IsEmpty ? default : duplicates[bytes..]);
    }

    /// <summary>Applies one source to the result.</summary>
    /// <param name="duplicates">For <see cref="BitOperator.One"/>, the bits that are set in more than one source.</param>
    private static void Apply<T>(BitOperator operation, Span<T> result, ReadOnlySpan<T> value, Span<T> duplicates)
        where T : IBitwiseOperators<T, T, T>
    {
        result = result[..value.Length];
        switch (operation)
        {
            case BitOperator.And:
                for (var i = 0; i < result.Length; i++) result[i] &= value[i];
                break;
            case BitOperator.Or:
                for (var i = 0; i < result.Length; i++) result[i] |= value[i];
                break;
            case BitOperator.Xor:
                for (var i = 0; i < result.Length; i++) result[i] ^= value[i];
                break;
            case BitOperator.AndNot:
                for (var i = 0; i < result.Length; i++) result[i] &= ~value[i];
                break;
            default:
                for (var i = 0; i < result.Length; i++)
                {
                    duplicates[i] |= result[i] & value[i];
                    result[i] |= value[i];
                }

                break;
        }
    }

    private static void Invert(Span<byte> result)
    {
        var words = MemoryMarshal.Cast<byte, ulong>(result);
        foreach (ref var word in words) word = ~word;
        foreach (ref var current in result[(words.Length * sizeof(ulong))..]) current = (byte)~current;
    }

    /// <summary>Describes how an operator folds its sources.</summary>
    /// <param name="Name">The operator's name in the request.</param>
    /// <param name="Others">The operation applied with each source except the first.</param>
    /// <param name="WithFirst">The operation applied last, with the first source; null if the fold starts from the first source.</param>
    /// <param name="SourcesMin">The minimum number of sources.</param>
    private sealed record Rule(string Name, BitOperator Others, BitOperator? WithFirst = null, int SourcesMin = 1);
}
