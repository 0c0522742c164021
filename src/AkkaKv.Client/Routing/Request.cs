using System.Globalization;
using System.Text;
using AkkaKv.Resp;
using StackExchange.Redis;

namespace AkkaKv.Client;

/// <summary>A command with its arguments, and how it may be sent.</summary>
internal sealed record Request
{
    /// <param name="arguments">They are copied, because a command may still be written after its call was cancelled.</param>
    /// <param name="isRepeatable">True for a write that has the same effect if it is executed twice.</param>
    public Request(string command, ReadOnlyMemory<byte>[] arguments, bool isRepeatable = false)
    {
        Command = command;
        Arguments = Array.ConvertAll(arguments, static argument => (object)(RedisValue)argument.ToArray());
        IsRead = CommandTraits.IsRead(command, arguments);
        IsRepeatable = IsRead || isRepeatable;
        BlockSeconds = CommandTraits.IsBlocking(command, arguments) ? CommandTraits.BlockSeconds(command, arguments) : 0;
        if (CommandTraits.IndexOfKey(command, arguments) is { } index)
        {
            Key = arguments[index].ToArray();
            Slot = HashSlot.Of(arguments[index].Span);
        }

        if (command.Equals("FT.CURSOR", StringComparison.OrdinalIgnoreCase) && arguments is [_, _, var cursor, ..])
            Cursor = long.TryParse(cursor.Span, CultureInfo.InvariantCulture, out var id) ? id : null;
        IsPaged = Cursor is not null || (IsQuery && arguments.Any(static one => Ascii.EqualsIgnoreCase(one.Span, "WITHCURSOR"u8)));
    }

    public string Command { get; }

    /// <summary>The arguments as StackExchange.Redis takes them.</summary>
    public object[] Arguments { get; }

    /// <summary>The first key; null if there is none.</summary>
    public byte[]? Key { get; }

    /// <summary>The slot that decides the shard; null for the servers of the connection string.</summary>
    public int? Slot { get; init; }

    /// <summary>The id of the cursor that the command reads or deletes; otherwise null.</summary>
    public long? Cursor { get; }

    public bool IsRead { get; }

    /// <summary>True if the command may be sent again after an unknown outcome.</summary>
    public bool IsRepeatable { get; }

    /// <summary>How long the command may wait for other clients.</summary>
    public double BlockSeconds { get; }

    public bool IsBlocking => BlockSeconds > 0;

    /// <summary>True if the command opens a cursor, or has a <see cref="Cursor"/>.</summary>
    public bool IsPaged { get; }

    public bool IsQuery => CommandTraits.IsQuery(Command);

    public bool IsScript => CommandTraits.IsScript(Command);

    /// <summary>True for the read of a watch, after which the server should report the key's next change.</summary>
    public bool IsTracked { get; init; }
}
