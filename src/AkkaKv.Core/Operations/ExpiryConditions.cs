using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>When an expiry takes effect. What has none counts as something that expires after every time.</summary>
internal readonly struct ExpiryConditions
{
    private readonly Words _words;

    private ExpiryConditions(Words words) => _words = words;

    [Flags]
    private enum Words
    {
        None = 0,

        /// <summary>NX: only if there is no expiry. Excludes the others.</summary>
        IfNone = 1,

        /// <summary>XX: only if there is one.</summary>
        IfSome = 2,

        /// <summary>GT: only if the new one is later.</summary>
        IfLater = 4,

        /// <summary>LT: only if the new one is earlier. Excludes <see cref="IfLater"/>.</summary>
        IfEarlier = 8,
    }

    /// <summary>The number of different conditions.</summary>
    public int Count => int.PopCount((int)_words);

    /// <summary>Reads the arguments from a place up to an end.</summary>
    /// <returns>What is wrong with them; null when nothing is.</returns>
    public static string? Read(RequestArguments arguments, int start, int end, out ExpiryConditions conditions)
    {
        conditions = default;
        var words = Words.None;
        for (var i = start; i < end; i++)
        {
            if (arguments.Is(i, "NX"u8)) words |= Words.IfNone;
            else if (arguments.Is(i, "XX"u8)) words |= Words.IfSome;
            else if (arguments.Is(i, "GT"u8)) words |= Words.IfLater;
            else if (arguments.Is(i, "LT"u8)) words |= Words.IfEarlier;
            else return $"ERR Unsupported option {Errors.Shown(arguments[i])}";
        }

        if (words.HasFlag(Words.IfNone) && words != Words.IfNone)
            return "ERR NX and XX, GT or LT options at the same time are not compatible";
        if (words.HasFlag(Words.IfLater | Words.IfEarlier)) return "ERR GT and LT options at the same time are not compatible";
        conditions = new ExpiryConditions(words);
        return null;
    }

    public ExpiryConditions With(ExpiryConditions other) => new(_words | other._words);

    public bool Hold(long current, long expireAt) =>
        (!_words.HasFlag(Words.IfNone) || current == Item.NoExpiry)
        && (!_words.HasFlag(Words.IfSome) || current != Item.NoExpiry)
        && (!_words.HasFlag(Words.IfLater) || (current != Item.NoExpiry && expireAt > current))
        && (!_words.HasFlag(Words.IfEarlier) || expireAt < current);
}
