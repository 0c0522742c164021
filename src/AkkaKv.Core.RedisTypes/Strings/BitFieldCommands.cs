using System.Buffers.Binary;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

/// <summary>
/// Replies with one element per subcommand: the value for GET, the old value for SET, the new value for INCRBY, or nil if OVERFLOW FAIL
/// prevented the write.
/// </summary>
internal sealed class BitField() : Operation(
    75, "bitmap", "BITFIELD key [GET type offset|[OVERFLOW WRAP|SAT|FAIL] SET type offset value|INCRBY type offset increment ...]",
    "Reads and writes integer fields of any width in a string.",
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.GrowsValue | CommandFlags.ConstantCost, KeySpec.One)
{
    private protected override string EventName => "setbit";

    protected override string? Check(RequestArguments arguments) => BitFieldSubcommand.Check(arguments, out _);

    public override bool IsReadOnly(RequestArguments arguments) =>
        BitFieldSubcommand.Check(arguments, out var onlyGets) is null && onlyGets;

    public override KeyRights PermissionsIn(RequestArguments arguments) =>
        IsReadOnly(arguments) ? KeyRights.Read : KeyRights.Both;

    internal override void Run(ref Execution x)
    {
        if (IsReadOnly(x.Arguments))
        {
            BitFieldSubcommand.Read(ref x);
            return;
        }

        var subcommands = 0;
        var bits = 0L;
        var subcommand = default(BitFieldSubcommand);
        for (var i = 2; subcommand.TryNext(x.Arguments, ref i); subcommands++)
        {
            if (subcommand.Kind != BitFieldSubcommand.Get) bits = Math.Max(bits, subcommand.Offset + subcommand.Bits);
        }

        if (bits > 8L * x.ValueBytesMax)
        {
            x.Reply.Error(BitOffset.Error);
            return;
        }

        if (!x.TryLookupStringForWrite(x[1], out var target)) return;
        var old = target.Item is { } item ? item.Value : default;
        var length = Math.Max(old.Length, (int)((bits + 7) / 8));
        if (!x.Budget.TryAdmitReply((long)RespBytes.HeaderBytesMax * subcommands)) return;
        x.Reply.Array(subcommands);
        subcommand = default;
        if (x.Features.HasCorrectedCommands && length == old.Length && !BitFieldSubcommand.AnyChanges(x.Arguments, old))
        {
            // As in Redis, this does not count as a write for WATCH or notifications.
            for (var i = 2; subcommand.TryNext(x.Arguments, ref i);) subcommand.WriteReply(old, x.Reply);
            return;
        }

        if (!x.MayEdit(target, length)) return;
        var value = x.Edit(target, length);
        for (var i = 2; subcommand.TryNext(x.Arguments, ref i);) subcommand.Execute(value, x.Reply);
        x.Keyspace.EndEdit(target, value);
    }
}

internal sealed class BitFieldRo() : Operation(
    76, "bitmap", "BITFIELD_RO key [GET type offset ...]", "Reads integer fields of any width in a string.",
    CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.ConstantCost, KeySpec.One)
{
    protected override string? Check(RequestArguments arguments) =>
        BitFieldSubcommand.Check(arguments, out var onlyGets) ?? (onlyGets ? null : "ERR BITFIELD_RO only supports the GET subcommand");

    internal override void Run(ref Execution x) => BitFieldSubcommand.Read(ref x);
}

/// <summary>One subcommand of BITFIELD. It addresses an integer by width and bit offset, most significant bit first.</summary>
file struct BitFieldSubcommand
{
    public const char Get = 'G';
    private const char Set = 'S';
    private const char IncrBy = 'I';

    private bool _isSigned;
    private long _operand;
    private Overflow _overflow;

    private enum Overflow : byte
    {
        Wrap = 0,
        Saturate,
        Fail,
    }

    public char Kind { get; private set; }

    public int Bits { get; private set; }

    /// <summary>The offset of the field, in bits.</summary>
    public long Offset { get; private set; }

    /// <summary>Validates all subcommands. Returns the error reply, or null if they are valid.</summary>
    public static string? Check(RequestArguments arguments, out bool onlyGets)
    {
        var subcommand = default(BitFieldSubcommand);
        onlyGets = true;
        for (var i = 2; i < arguments.Count;)
        {
            if (subcommand.Read(arguments, ref i) is { } error) return error;
            onlyGets &= subcommand.Kind is Get or default(char);
        }

        return null;
    }

    /// <summary>Executes a request that has only GET subcommands.</summary>
    public static void Read(ref Execution x)
    {
        if (!x.TryFindString(x[1], out var item)) return;
        var value = item is null ? default : item.Value;
        var (subcommands, subcommand) = (0, default(BitFieldSubcommand));
        for (var i = 2; subcommand.TryNext(x.Arguments, ref i);) subcommands++;
        x.Reply.Array(subcommands);
        for (var i = 2; !x.Reply.IsTooLong && subcommand.TryNext(x.Arguments, ref i);) x.Reply.Integer(subcommand.ReadFrom(value));
    }

    /// <summary>
    /// Advances to the next subcommand of a validated request; returns false at the end. The last OVERFLOW mode stays in effect.
    /// </summary>
    public bool TryNext(RequestArguments arguments, ref int i)
    {
        Kind = default;
        while (i < arguments.Count && Kind == default) Read(arguments, ref i);
        return Kind != default;
    }

    public readonly long ReadFrom(ReadOnlySpan<byte> value)
    {
        Span<byte> window = stackalloc byte[16];
        window.Clear();
        if (Offset >> 3 < value.Length) value.Slice((int)(Offset >> 3), Math.Min(value.Length - (int)(Offset >> 3), 9)).CopyTo(window);
        var field = BinaryPrimitives.ReadUInt128BigEndian(window) << (int)(Offset & 7);
        return _isSigned ? (long)((Int128)field >> (128 - Bits)) : (long)(field >> (128 - Bits));
    }

    /// <summary>Returns true if any subcommand of a validated request would change the value.</summary>
    public static bool AnyChanges(RequestArguments arguments, ReadOnlySpan<byte> value)
    {
        var subcommand = default(BitFieldSubcommand);
        for (var i = 2; subcommand.TryNext(arguments, ref i);)
        {
            var before = subcommand.ReadFrom(value);
            if (subcommand.NumberAfter(before) is { } after && after != before) return true;
        }

        return false;
    }

    public readonly void Execute(Span<byte> value, ReplyWriter reply)
    {
        if (WriteReply(value, reply) is { } after) WriteTo(value, after);
    }

    /// <summary>Writes the reply of this subcommand, and returns the number that it stores, if any.</summary>
    public readonly Int128? WriteReply(ReadOnlySpan<byte> value, ReplyWriter reply)
    {
        var before = ReadFrom(value);
        var after = NumberAfter(before);
        if (Kind != Get && after is null) reply.Null();
        else reply.Integer(Kind == IncrBy ? (long)after!.Value : before);
        return after;
    }

    /// <summary>Returns the number to store, or null for GET and when OVERFLOW FAIL prevents the write.</summary>
    private readonly Int128? NumberAfter(long before)
    {
        if (Kind == Get) return null;
        var after = Kind == IncrBy ? (Int128)before + _operand : _isSigned ? _operand : (ulong)_operand;
        return TryFit(ref after) ? after : null;
    }

    /// <summary>Fits a number into the field according to the overflow mode. Returns false if it overflows in FAIL mode.</summary>
    private readonly bool TryFit(ref Int128 number)
    {
        var max = (Int128.One << (_isSigned ? Bits - 1 : Bits)) - 1;
        var min = _isSigned ? -max - 1 : 0;
        if (min <= number && number <= max) return true;
        if (_overflow == Overflow.Fail) return false;
        if (_overflow == Overflow.Saturate)
        {
            number = number > max ? max : min;
            return true;
        }

        number <<= 128 - Bits;
        number = _isSigned ? number >> (128 - Bits) : number >>> (128 - Bits);
        return true;
    }

    private readonly void WriteTo(Span<byte> value, Int128 number)
    {
        var shift = 128 - Bits - (int)(Offset & 7);
        var mask = ((UInt128.One << Bits) - 1) << shift;
        var bytes = value.Slice((int)(Offset >> 3), (int)((Offset & 7) + Bits + 7) / 8);
        Span<byte> window = stackalloc byte[16];
        window.Clear();
        bytes.CopyTo(window);
        var field = (BinaryPrimitives.ReadUInt128BigEndian(window) & ~mask) | (((UInt128)number << shift) & mask);
        BinaryPrimitives.WriteUInt128BigEndian(window, field);
        window[..bytes.Length].CopyTo(bytes);
    }

    /// <summary>
    /// Parses the subcommand or OVERFLOW option at <paramref name="i"/>. Returns the error reply, or null if it is valid.
    /// </summary>
    private string? Read(RequestArguments arguments, ref int i)
    {
        var left = arguments.Count - i - 1;
        if (left >= 1 && arguments.Is(i, "OVERFLOW"u8))
        {
            _overflow = arguments.Is(i + 1, "FAIL"u8) ? Overflow.Fail : arguments.Is(i + 1, "SAT"u8) ? Overflow.Saturate : Overflow.Wrap;
            i += 2;
            return _overflow == Overflow.Wrap && !arguments.Is(i - 1, "WRAP"u8) ? "ERR Invalid OVERFLOW type specified" : null;
        }

        var kind = left >= 2 && arguments.Is(i, "GET"u8) ? Get
            : left >= 3 && arguments.Is(i, "SET"u8) ? Set
            : left >= 3 && arguments.Is(i, "INCRBY"u8) ? IncrBy
            : default;
        if (kind == default) return Errors.Syntax;
        var type = arguments[i + 1];
        _isSigned = type is [(byte)'i', ..];
        var bitsMax = _isSigned ? 64 : type is [(byte)'u', ..] ? 63 : 0;
        if (bitsMax == 0 || !RespNumber.TryParse(type[1..], out var bits) || bits < 1 || bits > bitsMax)
            return "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.";
        Bits = (int)bits;
        if (BitOffset.Read(arguments[i + 2], out var offset, Bits) is { } error) return error;
        Offset = offset;
        if (kind != Get && !RespNumber.TryParse(arguments[i + 3], out _operand)) return Errors.NotAnInteger;
        Kind = kind;
        i += kind == Get ? 3 : 4;
        return null;
    }
}
