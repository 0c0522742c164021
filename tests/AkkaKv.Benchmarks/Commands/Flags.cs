using System.Globalization;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>The options that follow a command name: each <c>--name</c> with its values.</summary>
internal sealed class Flags
{
    private readonly Dictionary<string, List<string>> _values = [];
    private readonly HashSet<string> _known = [];

    /// <exception cref="ArgumentException">A value precedes the first option, or an option is repeated.</exception>
    public Flags(ReadOnlySpan<string> arguments)
    {
        List<string>? values = null;
        foreach (var argument in arguments)
        {
            if (!argument.StartsWith("--", StringComparison.Ordinal))
                (values ?? throw new ArgumentException($"Unexpected argument '{argument}': options start with --.")).Add(argument);
            else if (!_values.TryAdd(argument, values = []))
                throw new ArgumentException($"{argument} is specified more than once.");
        }
    }

    public bool Has(string name)
    {
        _known.Add(name);
        return _values.ContainsKey(name);
    }

    /// <summary>Returns all values of an option, or an empty list if it is absent.</summary>
    public IReadOnlyList<string> Texts(string name) => Has(name) ? _values[name] : [];

    /// <exception cref="ArgumentException">The option does not have exactly one value.</exception>
    public string? Text(string name) => !Has(name) ? null
        : _values[name] is [var value] ? value
        : throw new ArgumentException($"{name} requires exactly one value.");

    /// <summary>Splits a comma-separated value. Returns null if the option is absent.</summary>
    public string[]? List(string name) => Text(name)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <exception cref="ArgumentException">The value is not an integer.</exception>
    public int Number(string name, int defaultValue) => Text(name) is { } text ? Parse(name, text) : defaultValue;

    /// <exception cref="ArgumentException">The value is not a positive integer.</exception>
    public int Count(string name, int defaultValue) => Number(name, defaultValue) is > 0 and var count
        ? count
        : throw new ArgumentException($"{name} must be at least 1.");

    /// <summary>Returns the items that a comma-separated list names, in any case. Returns all items if the option is absent.</summary>
    /// <exception cref="ArgumentException">The list is empty, or has an unknown name.</exception>
    public List<T> Select<T>(string name, IReadOnlyList<T> items, Func<T, string> nameOf)
    {
        var known = items.Select(nameOf).ToArray();
        var names = List(name) ?? known;
        if (names.DefaultIfEmpty("").Except(known, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } unknown)
            throw new ArgumentException($"{name}: unknown name '{unknown}' (expected {string.Join(", ", known)}).");
        return [.. items.Where(item => names.Contains(nameOf(item), StringComparer.OrdinalIgnoreCase))];
    }

    /// <summary>Parses a comma-separated list of integers. Returns null if the option is absent.</summary>
    /// <exception cref="ArgumentException">An item is not an integer.</exception>
    public int[]? Numbers(string name) => List(name)?.Select(text => Parse(name, text)).ToArray();

    public TimeSpan Seconds(string name, int defaultValue) => TimeSpan.FromSeconds(Number(name, defaultValue));

    /// <summary>Rejects options that the command has not read. Call this after reading all supported options.</summary>
    /// <exception cref="ArgumentException">An unknown option was given.</exception>
    public void RejectUnknown()
    {
        foreach (var name in _values.Keys)
        {
            if (!_known.Contains(name))
                throw new ArgumentException($"Unknown option {name}. Run 'help' for usage.");
        }
    }

    private static int Parse(string name, string text) =>
        int.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new ArgumentException($"{name}: invalid integer '{text}'.");
}
