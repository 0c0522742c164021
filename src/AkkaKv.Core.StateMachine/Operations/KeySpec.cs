using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// The positions of a command's keys among its arguments; the name is at index 0. A read waits only for uncommitted entries that name its
/// key, so a command that wrote an undeclared key would allow stale reads.
/// </summary>
/// <param name="First">The index of the first key, or where the search for <see cref="Keyword"/> starts; 0 if there are no keys.</param>
/// <param name="Last">The index of the last key; negative values count from the end. Ignored if <see cref="CountAt"/> is set.</param>
/// <param name="Step">The distance between keys.</param>
/// <param name="CountAt">The index of the argument that gives the number of keys; 0 if there is none.</param>
internal readonly record struct KeySpec(int First, int Last, int Step, int CountAt = 0)
{
    public static KeySpec None => default;

    public static KeySpec One => new(1, 1, 1);

    /// <summary>One key, after the subcommand.</summary>
    public static KeySpec OneOfSubcommand => new(2, 2, 1);

    public static KeySpec Two => new(1, 2, 1);

    /// <summary>A source key and a destination key.</summary>
    public static KeySpec SourceAndDestination => Two with { Roles = KeyRoles.MovesToLast };

    /// <summary>All arguments are keys.</summary>
    public static KeySpec All => new(1, -1, 1);

    /// <summary>Alternating keys and values.</summary>
    public static KeySpec Pairs => new(1, -1, 2);

    /// <summary>The command names no key and affects all of them.</summary>
    public static KeySpec WholeStore => new(0, 0, 0) { IsWholeStore = true };

    public bool IsWholeStore { get; private init; }

    /// <summary>True if the command may access keys that it does not name.</summary>
    public bool IsIncomplete { get; init; }

    /// <summary>The index of a destination key outside the key range; 0 if there is none.</summary>
    public int Destination { get; init; }

    /// <summary>
    /// The first index at which an optional STORE or STOREDIST and its destination key may appear; 0 if the command has none.
    /// </summary>
    public int StoreFrom { get; init; }

    /// <summary>Which keys are read and which are written, if they differ.</summary>
    public KeyRoles Roles { get; init; }

    /// <summary>
    /// The upper-case keyword that precedes the keys, which are followed by as many other arguments; null if there is none.
    /// </summary>
    public string? Keyword { get; private init; }

    /// <param name="keyword">The keyword that precedes the keys.</param>
    /// <param name="from">The first index at which it may appear.</param>
    public static KeySpec AfterKeyword(string keyword, int from) => new(from, -1, 1) { Keyword = keyword };

    /// <summary>Returns the index of the first key of a request; 0 if it has none.</summary>
    public int FirstIn(RequestArguments arguments)
    {
        if (Keyword is null) return First;
        var index = First;
        while (index < arguments.Count && !Ascii.EqualsIgnoreCase(arguments[index], Keyword)) index++;
        return index + 1;
    }

    /// <summary>
    /// Returns the index of the last key of a request with a valid arity. It is less than <see cref="FirstIn"/> if there are no keys.
    /// </summary>
    public int LastIn(RequestArguments arguments)
    {
        if (First == 0) return -1;
        var end = arguments.Count - 1;
        if (Keyword is not null && FirstIn(arguments) is var first) return first - 1 + ((end - first + 1) / 2);
        if (CountAt == 0) return Last < 0 ? arguments.Count + Last : Math.Min(Last, end);
        if (!RespNumber.TryParse(arguments[CountAt], out var keys) || keys <= 0) return 0;
        return (int)Math.Min(end, First + ((Math.Min(keys, end) - 1) * Step));
    }

    /// <summary>Returns the index of the destination key outside the key range; 0 if there is none.</summary>
    public int DestinationIn(RequestArguments arguments)
    {
        var destination = Destination;
        for (var i = StoreFrom; i > 0 && i + 1 < arguments.Count; i++)
        {
            if (arguments.Is(i, "STORE"u8) || arguments.Is(i, "STOREDIST"u8)) destination = ++i;
            // The argument of SORT's BY or GET may be any word, including STORE.
            else if (arguments.Is(i, "BY"u8) || arguments.Is(i, "GET"u8)) i++;
        }

        return destination;
    }

    /// <summary>Returns the keys of a request with a valid arity.</summary>
    public NamedKeys In(RequestArguments arguments) => new(this, arguments);
}
