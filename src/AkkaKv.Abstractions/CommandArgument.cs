using System.Globalization;
using System.Text;

namespace AkkaKv.Hosting;

/// <summary>An argument of a Redis command. Strings, numbers and bytes convert to it implicitly.</summary>
/// <param name="bytes">The bytes, which are not copied.</param>
public readonly struct CommandArgument(ReadOnlyMemory<byte> bytes)
{
    /// <summary>Rejects a string with an unpaired surrogate, because two such keys could otherwise have the same bytes.</summary>
    internal static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>The argument as it is sent: a string in UTF-8, a number in decimal.</summary>
    public ReadOnlyMemory<byte> Bytes { get; } = bytes;

    /// <summary>
    /// True for a key whose command an embedded server passes on to the key's shard, instead of failing with MOVED, and for the cursor of
    /// a SCAN that the remote client takes through all shards. As part of the argument, the flag survives the executors that wrap the
    /// store, such as the lease's.
    /// </summary>
    internal bool IsInAnyShard { get; private init; }

    /// <summary>True for a script that the remote client may send again after an unknown outcome.</summary>
    internal bool IsRepeatable { get; private init; }

    public static implicit operator CommandArgument(ReadOnlyMemory<byte> bytes) => new(bytes);

    public static implicit operator CommandArgument(byte[] bytes) => new(bytes ?? throw new ArgumentNullException(nameof(bytes)));

    public static implicit operator CommandArgument(string text) => new(Utf8.GetBytes(text));

    public static implicit operator CommandArgument(long number) => number.ToString(CultureInfo.InvariantCulture);

    public static implicit operator CommandArgument(ulong number) => number.ToString(CultureInfo.InvariantCulture);

    // Without the next three, the narrower integer types would be ambiguous between long and ulong.
    public static implicit operator CommandArgument(int number) => (long)number;

    public static implicit operator CommandArgument(uint number) => (long)number;

    public static implicit operator CommandArgument(ushort number) => (long)number;

    public static implicit operator CommandArgument(decimal number) => number.ToString(CultureInfo.InvariantCulture);

    public static implicit operator CommandArgument(double number) =>
        double.IsInfinity(number) ? (number > 0 ? "+inf" : "-inf") : number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns a key with <see cref="IsInAnyShard"/> set.</summary>
    internal static CommandArgument KeyInAnyShard(string key) => new(Utf8.GetBytes(key)) { IsInAnyShard = true };

    /// <summary>Returns a cursor with <see cref="IsInAnyShard"/> set. The next cursor is then opaque, except that 0 is the end.</summary>
    internal static CommandArgument CursorInAnyShard(byte[] cursor) => new(cursor) { IsInAnyShard = true };

    /// <summary>Returns the source of a script with <see cref="IsRepeatable"/> set.</summary>
    internal static CommandArgument RepeatableScript(string source) => new(Utf8.GetBytes(source)) { IsRepeatable = true };
}
