using System.Text;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Access;

/// <summary>A Redis glob pattern for keys or channels. The common case, a literal prefix followed by <c>*</c>, has a fast path.</summary>
public sealed class NamePattern
{
    /// <summary>The steps charged for trying a pattern, in addition to the bytes compared.</summary>
    private const int StepsPerPattern = 8;

    private readonly byte[] _bytes;

    /// <summary>The literal prefix of all matching names.</summary>
    private readonly byte[] _prefix;

    /// <summary>True if every name with the prefix matches.</summary>
    private readonly bool _isPrefix;

    /// <param name="text">The pattern, one Latin-1 character per byte.</param>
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

    /// <summary>Returns true if a name matches.</summary>
    /// <param name="name">The key or channel.</param>
    /// <param name="steps">The remaining step budget, which the match reduces. Nothing matches once it is exhausted.</param>
    public bool Matches(ReadOnlySpan<byte> name, ref int steps)
    {
        steps -= StepsPerPattern;
        if (steps <= 0 || !name.StartsWith(_prefix)) return false;
        return _isPrefix || GlobPattern.Match(_bytes, name, ref steps) == GlobMatch.Yes;
    }

    [Obsolete("Use Matches.")]
    public bool Fits(ReadOnlySpan<byte> name, ref int steps) => Matches(name, ref steps);

    /// <summary>Returns true if every name with this prefix matches.</summary>
    public bool Covers(ReadOnlySpan<byte> prefix) => _isPrefix && prefix.StartsWith(_prefix);
}
