using System.Buffers;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Strings;

/// <summary>Answers the length of the result, that of the longest value: shorter ones are taken to be followed by zeros.</summary>
internal sealed class BitOp() : Operation(
    74, "bitmap", "BITOP AND|OR|XOR|NOT|DIFF|DIFF1|ANDOR|ONE destkey key [key ...]", "Combines values bit by bit and stores the result.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory, new KeyPlaces(2, -1, 1) { Roles = KeyRoles.IntoFirst })
{
    private protected override string EventName => "set";

    private const int PieceBytes = 16 * 1024;

    private static readonly Rule[] Rules =
    [
        new("AND", Combination.And),
        new("OR", Combination.Or),
        new("XOR", Combination.Xor),
        new("ONE", Combination.One),
        new("DIFF", Combination.AndNot, SourcesMin: 2),
        new("DIFF1", Combination.Or, Combination.AndNot, SourcesMin: 2),
        new("ANDOR", Combination.Or, Combination.And, SourcesMin: 2),
    ];

    private enum Combination
    {
        And,
        Or,
        Xor,

        /// <summary>What the value has goes.</summary>
        AndNot,

        /// <summary>What one value has, and no other.</summary>
        One,
    }

    public override string? Check(RequestArguments arguments)
    {
        if (arguments.Is(1, "NOT"u8)) return arguments.Count == 4 ? null : "ERR BITOP NOT must be called with a single source key.";
        if (RuleOf(arguments) is not { } rule) return Errors.Syntax;
        return arguments.Count - 3 >= rule.SourcesMin ? null : $"ERR BITOP {rule.Name} must be called with at least two source keys.";
    }

    internal override void Run(ref Execution x)
    {
        var (sources, length, looked) = (new Item?[x.Count - 3], 0, 0L);
        for (var i = 0; i < sources.Length; i++)
        {
            if (!x.TryFindString(x[i + 3], out sources[i])) return;
            var bytes = sources[i]?.Value.Length ?? 0;
            length = Math.Max(length, bytes);
            looked += bytes;
        }

        if (!x.TryVisit(looked / Limits.ElementBytes)) return;

        // Made aside and copied: the same command again then overwrites its result in place, and needs no memory that is new.
        var room = ArrayPool<byte>.Shared.Rent(length);
        var result = room.AsSpan(0, length);
        var rule = RuleOf(x.Arguments);
        if (rule?.WithFirst is not null) sources = [.. sources[1..], sources[0]];
        sources[0]?.Value.CopyTo(result);
        result[(sources[0]?.Value.Length ?? 0)..].Clear();
        if (rule is null) Invert(result);
        else Combine(rule, result, sources);

        var target = x.Aim(x[2]);
        if (length > 0) x.Write(target, result, Item.NoExpiry);
        else if (target.Item is { } old) x.Remove(old);
        ArrayPool<byte>.Shared.Return(room);
        x.Reply.Integer(length);
    }

    /// <summary>Null for NOT, which combines nothing.</summary>
    private static Rule? RuleOf(RequestArguments arguments)
    {
        foreach (var rule in Rules)
        {
            if (Ascii.EqualsIgnoreCase(arguments[1], rule.Name)) return rule;
        }

        return null;
    }

    /// <summary>Piece by piece, so that the result stays close to the processor while one value after the other comes by.</summary>
    private static void Combine(Rule rule, Span<byte> result, Item?[] sources)
    {
        var twice = rule.Others == Combination.One ? new byte[Math.Min(PieceBytes, result.Length)] : [];
        for (var start = 0; start < result.Length; start += PieceBytes)
        {
            var piece = result.Slice(start, Math.Min(PieceBytes, result.Length - start));
            for (var i = 1; i < sources.Length; i++)
            {
                var combination = i == sources.Length - 1 ? rule.WithFirst ?? rule.Others : rule.Others;
                var value = sources[i] is { } item ? item.Value : default;
                value = start < value.Length ? value.Slice(start, Math.Min(piece.Length, value.Length - start)) : default;
                Combine(combination, piece, value, twice);
                if (combination == Combination.And) piece[value.Length..].Clear();
            }

            if (twice.Length == 0) continue;
            Combine(Combination.AndNot, piece, twice.AsSpan(0, piece.Length), default);
            twice.AsSpan().Clear();
        }
    }

    private static void Combine(Combination combination, Span<byte> result, ReadOnlySpan<byte> value, Span<byte> twice)
    {
        var words = MemoryMarshal.Cast<byte, ulong>(value);
        var bytes = words.Length * sizeof(ulong);
        Apply(combination, MemoryMarshal.Cast<byte, ulong>(result), words, MemoryMarshal.Cast<byte, ulong>(twice));
        Apply(combination, result[bytes..], value[bytes..], twice.IsEmpty ? default : twice[bytes..]);
    }

    /// <param name="twice">For <see cref="Combination.One"/>: what more than one value has.</param>
    private static void Apply<T>(Combination combination, Span<T> result, ReadOnlySpan<T> value, Span<T> twice)
        where T : IBitwiseOperators<T, T, T>
    {
        result = result[..value.Length];
        switch (combination)
        {
            case Combination.And:
                for (var i = 0; i < result.Length; i++) result[i] &= value[i];
                break;
            case Combination.Or:
                for (var i = 0; i < result.Length; i++) result[i] |= value[i];
                break;
            case Combination.Xor:
                for (var i = 0; i < result.Length; i++) result[i] ^= value[i];
                break;
            case Combination.AndNot:
                for (var i = 0; i < result.Length; i++) result[i] &= ~value[i];
                break;
            default:
                for (var i = 0; i < result.Length; i++)
                {
                    twice[i] |= result[i] & value[i];
                    result[i] |= value[i];
                }

                break;
        }
    }

    private static void Invert(Span<byte> result)
    {
        var words = MemoryMarshal.Cast<byte, ulong>(result);
        foreach (ref var word in words) word = ~word;
        foreach (ref var octet in result[(words.Length * sizeof(ulong))..]) octet = (byte)~octet;
    }

    /// <summary>How values are combined, one after the other.</summary>
    /// <param name="Name">The client's word for it.</param>
    /// <param name="Others">With each but the first.</param>
    /// <param name="WithFirst">With the first value, whose turn is then the last; null if the others are combined with it.</param>
    /// <param name="SourcesMin">Values that it takes.</param>
    private sealed record Rule(string Name, Combination Others, Combination? WithFirst = null, int SourcesMin = 1);
}
