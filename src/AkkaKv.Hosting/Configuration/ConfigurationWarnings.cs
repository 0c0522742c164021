using System.Collections.Immutable;

namespace AkkaKv.Hosting.Configuration;

/// <summary>Collects the doubts about a configuration. A warning names its origin and cause, but never a secret value.</summary>
internal sealed class ConfigurationWarnings
{
    private readonly List<string> _warnings = [];

    public ImmutableArray<string> All => [.. _warnings.Distinct()];

    /// <param name="origin">The file and line, or the environment variable.</param>
    /// <param name="cause">What is doubtful, and how to resolve it.</param>
    public void Add(string origin, string cause) => _warnings.Add($"{origin}: {cause}");

    public void Add(ConfigurationLine line, string cause) => Add(line.ToString(), cause);

    public void Add(HoconAssignment assignment, string cause) => Add(assignment.Line, $"{assignment.Path}: {cause}");
}
