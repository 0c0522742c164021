using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>The optional <c>#!</c> line of a source, which gives the engine and the flags.</summary>
/// <param name="Length">The length without the line feed, so that line numbers are preserved.</param>
/// <param name="OnlyReads">True for the flag <c>no-writes</c>; null if there is no such line.</param>
/// <param name="Library">The name of a library.</param>
/// <param name="Error">The error for an invalid line, or null.</param>
internal readonly record struct Shebang(int Length, bool? OnlyReads, string? Library, string? Error)
{
    /// <summary>The rest of a longer line is ignored.</summary>
    private const int BytesMax = 1024;

    /// <summary>One bit for each index of <see cref="FunctionFlags.Names"/>; null if there is no such line.</summary>
    public int? Flags { get; private init; }

    public static Shebang Read(ReadOnlySpan<byte> source, bool isLibrary)
    {
        if (!source.StartsWith("#!"u8)) return isLibrary ? Invalid("Missing library metadata") : default;
        var end = source.IndexOf((byte)'\n');
        if (end < 0) return Invalid(isLibrary ? "Invalid library metadata" : "Invalid script shebang");
        var tokens = BoundedText.Utf8(source[..end], BytesMax).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (!tokens[0].Equals("#!lua", StringComparison.OrdinalIgnoreCase))
            return Invalid(isLibrary ? $"Engine '{tokens[0][2..]}' not found" : $"Unexpected engine in script shebang: {tokens[0]}");
        var shebang = new Shebang(end, false, null, null) { Flags = 0 };
        for (var i = 1; i < tokens.Length && shebang.Error is null; i++)
        {
            shebang = isLibrary ? shebang.WithName(tokens[i]) : shebang.WithFlags(tokens[i]);
        }

        return shebang.Error is null && isLibrary && shebang.Library is null ? Invalid("Library name was not given") : shebang;
    }

    private static Shebang Invalid(string reason) => new(0, null, null, "ERR " + reason);

    private Shebang WithName(string option) =>
        !option.StartsWith("name=", StringComparison.Ordinal) ? Invalid($"Invalid metadata value given: {option}")
        : Library is not null ? Invalid("Invalid metadata value, name argument was given multiple times")
        : FunctionName.Check(option.AsSpan(5)) is { } error ? Invalid(error)
        : this with { Library = option[5..] };

    private Shebang WithFlags(string option)
    {
        if (!option.StartsWith("flags=", StringComparison.Ordinal)) return Invalid($"Unknown lua shebang option: {option}");
        var flags = option[6..].Split(',', StringSplitOptions.RemoveEmptyEntries);
        return Array.Find(flags, static flag => !FunctionFlags.Names.Contains(flag)) is { } unknown
            ? Invalid($"Unexpected flag in script shebang: {unknown}")
            : this with
            {
                OnlyReads = flags.Contains(FunctionFlags.NoWrites),
                Flags = flags.Aggregate(Flags, static (bits, flag) => bits | (1 << Array.IndexOf(FunctionFlags.Names, flag))),
            };
    }
}

/// <summary>The flags of scripts and functions. <c>allow-stale</c> has no effect here.</summary>
internal static class FunctionFlags
{
    public const string NoWrites = "no-writes";

    public const int AllowOomBit = 1 << 1;

    public const int NoClusterBit = 1 << 3;

    public const int AllowCrossSlotKeysBit = 1 << 4;

    /// <summary>The indexes are stored in snapshots.</summary>
    public static readonly string[] Names = [NoWrites, "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"];
}

/// <summary>Validates the names of functions and libraries.</summary>
internal static class FunctionName
{
    /// <summary>The maximum length in bytes.</summary>
    public const int LengthMax = 200;

    public static string? Check(ReadOnlySpan<char> name)
    {
        var isValid = name.Length is > 0 and <= LengthMax;
        foreach (var character in name) isValid &= char.IsAsciiLetterOrDigit(character) || character == '_';
        return isValid
            ? null
            : "Library names can only contain letters, numbers, or underscores(_) and must be at least one character long";
    }
}
