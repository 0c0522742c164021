using System.Text.Json;
using System.Text.Json.Serialization;

namespace AkkaKv.Benchmarks.Reports;

/// <summary>What a command has produced for the documents. Only <c>refresh</c> and <c>--write</c> write it to them.</summary>
internal sealed class Output
{
    /// <summary>The directory of <see cref="Files"/>, relative to the page that links to them.</summary>
    public const string FilesDirectory = "performance";

    private static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    /// <summary>Markdown, by the name of the block that it fills.</summary>
    public Dictionary<string, string> Blocks { get; init; } = [];

    /// <summary>Charts and raw results, by file name.</summary>
    public Dictionary<string, string> Files { get; init; } = [];

    /// <summary>Prints Markdown, and keeps it for a block.</summary>
    public void Show(string block, string markdown) => Console.WriteLine(Blocks[block] = markdown);

    /// <summary>Prints a result as JSON to standard error, and appends it to a JSON Lines file.</summary>
    public void Record<T>(string file, T result)
    {
        var line = JsonSerializer.Serialize(result, Json);
        Console.Error.WriteLine(line);
        Files[file] = $"{Files.GetValueOrDefault(file)}{line}\n";
    }
}
