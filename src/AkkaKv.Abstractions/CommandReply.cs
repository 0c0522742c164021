using System.Globalization;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Hosting;

/// <summary>The types of a <see cref="CommandReply"/>, which are those of RESP2.</summary>
public enum CommandReplyKind
{
    /// <summary>Nil, as for a missing key or a blocking command that timed out.</summary>
    Null,

    /// <summary>A signed 64-bit integer.</summary>
    Number,

    /// <summary>A binary-safe string. Statuses such as OK, and floating-point numbers, are strings too.</summary>
    Bytes,

    /// <summary>A list of replies. The keys and values of a map alternate.</summary>
    Array,

    /// <summary>An error inside an array. An error that is the whole reply is thrown instead.</summary>
    Error,
}

/// <summary>The reply to a Redis command. A conversion that does not fit its <see cref="Kind"/> throws.</summary>
public sealed class CommandReply
{
    private readonly ReadOnlyMemory<byte> _bytes;
    private readonly long _number;
    private readonly IReadOnlyList<CommandReply> _items;

    private CommandReply(CommandReplyKind kind, ReadOnlyMemory<byte> bytes = default, long number = 0, CommandReply[]? items = null) =>
        (Kind, _bytes, _number, _items) = (kind, bytes, number, items ?? []);

    /// <summary>The nil reply.</summary>
    public static CommandReply Null { get; } = new(CommandReplyKind.Null);

    public CommandReplyKind Kind { get; }

    public bool IsNull => Kind == CommandReplyKind.Null;

    /// <summary>Creates an integer reply, for an implementation of <see cref="ICommandExecutor"/>.</summary>
    public static CommandReply FromNumber(long number) => new(CommandReplyKind.Number, number: number);

    /// <summary>Creates a string reply, for an implementation of <see cref="ICommandExecutor"/>.</summary>
    public static CommandReply FromBytes(ReadOnlyMemory<byte> bytes) => new(CommandReplyKind.Bytes, bytes);

    /// <summary>Creates an array reply, for an implementation of <see cref="ICommandExecutor"/>.</summary>
    public static CommandReply FromItems(IEnumerable<CommandReply> items) => new(CommandReplyKind.Array, items: [.. items]);

    /// <summary>Returns a copy of a string, or the digits of an integer; null for nil.</summary>
    /// <exception cref="InvalidCastException">The reply is an array.</exception>
    /// <exception cref="KeyValueStoreException">The reply is an error.</exception>
    public byte[]? AsBytes() => Kind switch
    {
        CommandReplyKind.Null => null,
        CommandReplyKind.Bytes => _bytes.ToArray(),
        CommandReplyKind.Number => Encoding.ASCII.GetBytes(ToString()),
        _ => throw CannotConvert("a string"),
    };

    /// <summary>Returns a string decoded as UTF-8, or the digits of an integer; null for nil.</summary>
    /// <inheritdoc cref="AsBytes" path="/exception"/>
    public string? AsString() => Kind switch
    {
        CommandReplyKind.Null => null,
        CommandReplyKind.Bytes or CommandReplyKind.Number => ToString(),
        _ => throw CannotConvert("a string"),
    };

    /// <summary>Returns an integer, or the integer that a string contains.</summary>
    /// <exception cref="InvalidCastException">The reply is neither.</exception>
    public long AsInt64() => Kind switch
    {
        CommandReplyKind.Number => _number,
        CommandReplyKind.Bytes when long.TryParse(_bytes.Span, CultureInfo.InvariantCulture, out var number) => number,
        _ => throw CannotConvert("an integer"),
    };

    /// <summary>Returns an integer, or the floating-point number that a string contains, such as a score.</summary>
    /// <exception cref="InvalidCastException">The reply is neither.</exception>
    public double AsDouble() => Kind switch
    {
        CommandReplyKind.Number => _number,
        CommandReplyKind.Bytes when _bytes.Span.SequenceEqual("inf"u8) => double.PositiveInfinity,
        CommandReplyKind.Bytes when _bytes.Span.SequenceEqual("-inf"u8) => double.NegativeInfinity,
        CommandReplyKind.Bytes when double.TryParse(_bytes.Span, NumberStyles.Float, CultureInfo.InvariantCulture, out var real) => real,
        _ => throw CannotConvert("a number"),
    };

    /// <summary>Returns the items of an array; no items for nil.</summary>
    /// <exception cref="InvalidCastException">The reply is a string or an integer.</exception>
    public IReadOnlyList<CommandReply> AsList() =>
        Kind is CommandReplyKind.Array or CommandReplyKind.Null ? _items : throw CannotConvert("a list");

    /// <summary>Formats the reply on one line, such as <c>[OK, 1, nil]</c>.</summary>
    public override string ToString() => Kind switch
    {
        CommandReplyKind.Null => "nil",
        CommandReplyKind.Number => _number.ToString(CultureInfo.InvariantCulture),
        CommandReplyKind.Array => $"[{string.Join(", ", _items)}]",
        _ => Encoding.UTF8.GetString(_bytes.Span),
    };

    internal static CommandReply FromError(ReadOnlyMemory<byte> text) => new(CommandReplyKind.Error, text);

    internal static CommandReply From(RespValue value) => value.Kind switch
    {
        RespKind.Null => Null,
        RespKind.Integer => FromNumber(value.Integer),
        RespKind.Array => FromItems(value.Items.Select(From)),
        RespKind.Error => FromError(value.Bytes),
        _ => FromBytes(value.Bytes),
    };

    private Exception CannotConvert(string target) => Kind == CommandReplyKind.Error
        ? KeyValueStoreException.FromError(ToString())
        : new InvalidCastException($"The reply, of kind {Kind}, is not {target}.");
}
