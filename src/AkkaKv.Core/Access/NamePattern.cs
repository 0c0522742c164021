using System.Text;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Access;

/// <summary>A pattern for names of keys or channels, in Redis's way. Most are <c>*</c> behind some letters: that is quick.</summary>
public sealed class NamePattern
{
    /// <summary>What a look at one more pattern counts for, beside the bytes that are compared.</summary>
    private const int StepsPerPattern = 8;

    private readonly byte[] _bytes;

    /// <summary>What all names that fit begin with.</summary>
    private readonly byte[] _prefix;

    /// <summary>And all that begin with it do.</summary>
    private readonly bool _isPrefix;

    /// <param name="text">As Latin-1.</param>
    public NamePattern(string text)
    {
        Text = text;
        _bytes = Encoding.Latin1.GetBytes(text);
        var special = _bytes.AsSpan().IndexOfAny("*?[\\"u8);
        _prefix = special < 0 ? _bytes : _bytes[..special];
        _isPrefix = special >= 0 && special == _bytes.Length - 1 && _bytes[special] == '*';
    }

    public static NamePattern All { get; } = new("*");

    public string Text { get; }

    public bool IsAll => _isPrefix && _prefix.Length == 0;

    public bool Is(ReadOnlySpan<byte> pattern) => pattern.SequenceEqual(_bytes);

    /// <param name="name">Of a key or a channel.</param>
    /// <param name="steps">How much may still be compared; less afterwards. When it is used up, nothing fits.</param>
    public bool Matches(ReadOnlySpan<byte> name, ref int steps)
    {
        steps -= StepsPerPattern;
        if (steps <= 0 || !name.StartsWith(_prefix)) return false;
        return _isPrefix || GlobPattern.Match(_bytes, name, ref steps) == GlobMatch.Yes;
    }

    /// <summary>True when all names fit that begin so.</summary>
    public bool Covers(ReadOnlySpan<byte> prefix) => _isPrefix && prefix.StartsWith(_prefix);
}
