namespace AkkaKv.Hosting;

/// <summary>
/// The trace export settings: the section <c>akkakv.traces</c>. Only the server program uses them. An application that embeds a server
/// configures its own exporter for <see cref="KeyValueStore.ClientActivitySourceName"/>.
/// </summary>
public sealed record TracesOptions
{
    private const string Section = "akkakv.traces";

    /// <summary>The URL of a collector that accepts OTLP over HTTP; empty disables tracing.</summary>
    public string Endpoint { get; init; } = "";

    /// <summary>The sampling interval: one command in this many is traced.</summary>
    public int OneIn { get; init; } = 1000;

    /// <exception cref="ConfigurationProblemException">The options are invalid.</exception>
    internal void Validate()
    {
        OptionsValidator.RequireInRange(OneIn, 1, int.MaxValue, $"{Section}.one-in");
        var isAddress = Uri.TryCreate(Endpoint, UriKind.Absolute, out var address) && address.Scheme is "http" or "https";
        if (Endpoint.Length > 0 && !isAddress)
            throw ConfigurationProblemException.ForKey($"{Section}.endpoint", $"invalid URL '{Endpoint}' (example: http://collector:4318)");
    }
}
