using System.Collections.Immutable;

namespace AkkaKv.Hosting.Configuration;

/// <summary>What reading a configuration found out, beside the values of the settings.</summary>
internal sealed record SettingsSource
{
    /// <summary>The source of options that are set in code.</summary>
    public static SettingsSource Code { get; } = new();

    /// <summary>The full path of the server program's configuration file; null if it has none.</summary>
    public string? File { get; init; }

    /// <summary>The values that may not mean what their author intended, each with its origin and cause.</summary>
    public ImmutableArray<string> Warnings { get; init; } = [];

    /// <summary>The environment variables that override settings.</summary>
    public ImmutableArray<string> Variables { get; init; } = [];

    /// <summary>Whether <c>max-memory</c> is set, which distinguishes an explicit 0 from the default.</summary>
    public bool SetsMaxMemory { get; init; }
}
