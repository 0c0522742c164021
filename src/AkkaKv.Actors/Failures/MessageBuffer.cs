using System.Buffers.Text;
using AkkaKv.Resp;

namespace AkkaKv.Actors;

/// <summary>Builds a UTF-8 message without allocating, so that it can be written after the heap has run out.</summary>
internal sealed class MessageBuffer
{
    /// <summary>Enough for two long paths, or for an index's name twice with every byte escaped. The rest is cut off.</summary>
    private const int Capacity = 16 * 1024;

    private const int NumberBytesMax = 20;

    private readonly byte[] _text = new byte[Capacity];
    private int _length;

    public ReadOnlySpan<byte> Written => _text.AsSpan(0, _length);

    public void Clear() => _length = 0;

    public MessageBuffer Text(ReadOnlySpan<byte> text)
    {
        foreach (var letter in text) Letter(letter);
        return this;
    }

    public MessageBuffer Letter(byte letter)
    {
        if (_length < _text.Length) _text[_length++] = letter;
        return this;
    }

    public MessageBuffer Number(long number)
    {
        Span<byte> digits = stackalloc byte[NumberBytesMax];
        _ = Utf8Formatter.TryFormat(number, digits, out var written);
        return Text(digits[..written]);
    }

    public MessageBuffer Size(long bytes) => Number((bytes + (1 << 20) - 1) >> 20).Text(" MiB"u8);

    /// <summary>Writes an argument as the console and redis-cli read it. INFO cannot hold '=', and a message ends code with '`'.</summary>
    public MessageBuffer Argument(ReadOnlySpan<byte> argument)
    {
        var isPlain = !argument.IsEmpty;
        foreach (var letter in argument) isPlain &= IsPlain(letter);
        if (isPlain) return Text(argument);
        Letter((byte)'"');
        foreach (var letter in argument)
        {
            if (IsPlain(letter) || letter == ' ') Letter(letter);
            else Text("\\x"u8).Letter("0123456789abcdef"u8[letter >> 4]).Letter("0123456789abcdef"u8[letter & 15]);
        }

        return Letter((byte)'"');
    }

    public override string ToString() => BoundedText.Utf8(Written, Capacity);

    private static bool IsPlain(byte letter) =>
        letter is > (byte)' ' and < 0x7f and not ((byte)'"' or (byte)'\'' or (byte)'\\' or (byte)'`' or (byte)'=');
}
