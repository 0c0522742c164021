using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>The NX, XX, GT and LT options of the EXPIRE commands. No expiry counts as later than any time.</summary>
internal readonly struct ExpiryConditions
{
    private readonly Options _options;

    private ExpiryConditions(Options options) => _options = options;

    [Flags]
    private enum Options
    {
        None = 0,

        /// <summary>NX: only if there is no expiry. It excludes the other options.</summary>
        IfNone = 1,

        /// <summary>XX: only if there is an expiry.</summary>
        IfSome = 2,

        /// <summary>GT: only if the new expiry is later.</summary>
        IfLater = 4,

        /// <summary>LT: only if the new expiry is earlier. It excludes <see cref="IfLater"/>.</summary>
        IfEarlier = 8,
    }

    /// <summary>The number of different conditions.</summary>
    public int Count => int.PopCount((int)_options);

    /// <summary>Parses the arguments from <paramref name="start"/> up to <paramref name="end"/>.</summary>
    /// <returns>The error, or null.</returns>
    public static string? Read(RequestArguments arguments, int start, int end, out ExpiryConditions conditions)
    {
        conditions = default;
        var options = Options.None;
        for (var i = start; i < end; i++)
        {
            if (arguments.Is(i, "NX"u8)) options |= Options.IfNone;
            else if (arguments.Is(i, "XX"u8)) options |= Options.IfSome;
            else if (arguments.Is(i, "GT"u8)) options |= Options.IfLater;
            else if (arguments.Is(i, "LT"u8)) options |= Options.IfEarlier;
            else return $"ERR Unsupported option {BoundedText.Quote(arguments[i])}";
        }

        if (options.HasFlag(Options.IfNone) && options != Options.IfNone)
            return "ERR NX and XX, GT or LT options at the same time are not compatible";
        if (options.HasFlag(Options.IfLater | Options.IfEarlier)) return "ERR GT and LT options at the same time are not compatible";
        conditions = new ExpiryConditions(options);
        return null;
    }

    public ExpiryConditions With(ExpiryConditions other) => new(_options | other._options);

    public bool Hold(long current, long expireAt) =>
        (!_options.HasFlag(Options.IfNone) || current == Item.NoExpiry)
        && (!_options.HasFlag(Options.IfSome) || current != Item.NoExpiry)
        && (!_options.HasFlag(Options.IfLater) || (current != Item.NoExpiry && expireAt > current))
        && (!_options.HasFlag(Options.IfEarlier) || expireAt < current);
}
