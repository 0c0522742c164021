using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Core.Access;

/// <summary>
/// The stored form of a <see cref="UserList"/>, from feature level 6 on. It holds the result of the rules, so decoding applies no rule and
/// no limit, and returns exactly what was encoded.
/// <code>
/// users      list of user, in ascending order of names
/// user       name text, flags u8 (1: enabled, 2: needs no password), list of password hash text, list of selector
/// selector   list of command rule text, list of (rights u8, key pattern text), list of channel pattern text
/// list       count varint, elements
/// text       length varint, Latin-1 bytes
/// </code>
/// </summary>
internal static class UserCodec
{
    private const byte IsEnabled = 1;
    private const byte NeedsNoPassword = 2;

    /// <summary>Takes one element from the front of the bytes. Returns null if it is malformed.</summary>
    private delegate T? Reader<out T>(ref ReadOnlySpan<byte> rest)
        where T : class;

    public static byte[] Encode(UserList users)
    {
        var output = new ArrayBufferWriter<byte>();
        WriteList(output, [.. users.Users], WriteUser);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Returns null if the bytes are malformed.</summary>
    public static UserList? Decode(ReadOnlySpan<byte> bytes) =>
        ReadList(ref bytes, ReadUser) is { } users && bytes.IsEmpty ? UserList.Restore(users) : null;

    private static void WriteUser(ArrayBufferWriter<byte> output, User user)
    {
        WriteText(output, user.Name);
        output.Write([(byte)((user.IsEnabled ? IsEnabled : 0) | (user.NeedsNoPassword ? NeedsNoPassword : 0))]);
        WriteList(output, user.Passwords, WriteText);
        WriteList(output, user.Selectors, WriteSelector);
    }

    private static void WriteSelector(ArrayBufferWriter<byte> output, Selector selector)
    {
        WriteList(output, selector.Commands, static (output, rule) => WriteText(output, rule.Text));
        WriteList(output, selector.Keys, static (output, key) =>
        {
            output.Write([(byte)key.Rights]);
            WriteText(output, key.Pattern.Text);
        });
        WriteList(output, selector.Channels, static (output, channel) => WriteText(output, channel.Text));
    }

    private static void WriteList<T>(ArrayBufferWriter<byte> output, ImmutableArray<T> elements, Action<ArrayBufferWriter<byte>, T> write)
    {
        output.WriteVarint(elements.Length);
        foreach (var element in elements) write(output, element);
    }

    private static void WriteText(ArrayBufferWriter<byte> output, string text)
    {
        output.WriteVarint(text.Length);
        Encoding.Latin1.GetBytes(text, output);
    }

    private static User? ReadUser(ref ReadOnlySpan<byte> rest) =>
        ReadText(ref rest) is { } name
        && ReadByte(ref rest) is { } flags and <= (IsEnabled | NeedsNoPassword)
        && ReadList(ref rest, ReadText) is { } passwords
        && ReadList(ref rest, ReadSelector) is { } selectors
            ? User.Restore(name, (flags & IsEnabled) != 0, (flags & NeedsNoPassword) != 0, passwords, selectors)
            : null;

    private static Selector? ReadSelector(ref ReadOnlySpan<byte> rest) =>
        ReadList(ref rest, ReadCommandRule) is { } commands
        && ReadList(ref rest, ReadKeyPattern) is { } keys
        && ReadList(ref rest, ReadPattern) is { } channels
            ? Selector.Restore(commands, keys, channels)
            : null;

    private static CommandRule? ReadCommandRule(ref ReadOnlySpan<byte> rest) =>
        ReadText(ref rest) is ['+' or '-', ..] text ? CommandRule.Parse(text) : null;

    private static KeyPattern? ReadKeyPattern(ref ReadOnlySpan<byte> rest) =>
        (KeyRights?)ReadByte(ref rest) is { } rights and > KeyRights.None and <= KeyRights.Both && ReadPattern(ref rest) is { } pattern
            ? new KeyPattern(pattern, rights)
            : null;

    private static NamePattern? ReadPattern(ref ReadOnlySpan<byte> rest) => ReadText(ref rest) is { } text ? new NamePattern(text) : null;

    private static ImmutableArray<T>? ReadList<T>(ref ReadOnlySpan<byte> rest, Reader<T> read)
        where T : class
    {
        if (!Varint.TryRead(ref rest, out var count)) return null;
        var elements = ImmutableArray.CreateBuilder<T>();
        for (; count > 0; count--)
        {
            if (read(ref rest) is not { } element) return null;
            elements.Add(element);
        }

        return elements.ToImmutable();
    }

    private static string? ReadText(ref ReadOnlySpan<byte> rest) =>
        Varint.TryReadBytes(ref rest, out var bytes) ? BoundedText.Latin1(bytes, BoundedText.BytesMax) : null;

    private static byte? ReadByte(ref ReadOnlySpan<byte> rest)
    {
        if (rest.IsEmpty) return null;
        var value = rest[0];
        rest = rest[1..];
        return value;
    }
}
