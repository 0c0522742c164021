namespace AkkaKv.Hosting.Tests.Configuration;

/// <summary>A directory for configuration files that is deleted after the test.</summary>
internal sealed class ConfigurationFolder : IDisposable
{
    private readonly string _path = Directory.CreateTempSubdirectory("akkakv-configuration-").FullName;

    public string At(string name) => Path.Combine(_path, name);

    public string Write(string name, string text) => Write(name, System.Text.Encoding.UTF8.GetBytes(text));

    /// <summary>Writes a file and returns its path.</summary>
    public string Write(string name, byte[] bytes)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(name))!);
        File.WriteAllBytes(At(name), bytes);
        return At(name);
    }

    public void Dispose() => Directory.Delete(_path, recursive: true);
}
