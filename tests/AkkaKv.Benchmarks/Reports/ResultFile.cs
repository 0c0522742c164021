using System.Text.Json;

namespace AkkaKv.Benchmarks.Reports;

/// <summary>A benchmark result that can be stored.</summary>
internal interface IResult
{
    /// <summary>Identifies the measurement. A new result replaces a stored result with the same key.</summary>
    string Key { get; }
}

/// <summary>Stores results as JSON Lines, so that a long series can be measured in several runs and rendered later.</summary>
/// <typeparam name="T">The result type.</typeparam>
internal sealed class ResultFile<T>
    where T : IResult
{
    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    private readonly List<T> _results = [];
    private readonly string? _path;

    /// <param name="directory">The directory of the file, created if necessary. With null, results stay in memory.</param>
    /// <param name="name">The file name.</param>
    public ResultFile(string? directory, string name)
    {
        if (directory is null)
            return;

        _path = Path.Combine(Directory.CreateDirectory(directory).FullName, name);
        if (File.Exists(_path))
            _results.AddRange(File.ReadLines(_path).Select(line => JsonSerializer.Deserialize<T>(line, Json)!));
    }

    public IReadOnlyList<T> All => _results;

    /// <summary>Adds a result or replaces the one with the same key, and prints it to standard error.</summary>
    public void Put(T result)
    {
        var index = _results.FindIndex(each => each.Key == result.Key);
        if (index < 0)
            _results.Add(result);
        else
            _results[index] = result;

        Console.Error.WriteLine(JsonSerializer.Serialize(result, Json));
        Save();
    }

    public void RemoveAll(Predicate<T> match)
    {
        _results.RemoveAll(match);
        Save();
    }

    private void Save()
    {
        if (_path is not null)
            File.WriteAllLines(_path, _results.Select(each => JsonSerializer.Serialize(each, Json)));
    }
}
