using AkkaKv.Cli;
using AkkaKv.Server.Commands.Import;
using AkkaKv.Server.Tests.Processes;

namespace AkkaKv.Server.Tests.Import;

/// <summary>One server process into which the tests of a class import.</summary>
public sealed class ImportTarget : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly ServerProgram _server;
    private readonly FailoverConnection _client;

    public ImportTarget()
    {
        var (config, ports) = _folder.Configure(1);
        _server = new ServerProgram("--config", config, "--server", "1", "--data", _folder.At("data"));
        Address = new ServerAddress("127.0.0.1", ports[1]);
        _client = Terminal.Connect([Address]);
    }

    internal ServerAddress Address { get; }

    public static string FileOf(string name) => Path.Combine(AppContext.BaseDirectory, "Import", "Files", name);

    public Task InitializeAsync() => EventuallyAsync(
        () =>
        {
            try
            {
                return Call("SET ready 1") == "OK";
            }
            catch (ServerLostException)
            {
                return false;
            }
        },
        "the server accepts writes");

    public Task DisposeAsync() => _server.DisposeAsync().AsTask();

    public void Dispose()
    {
        _client.Dispose();
        _folder.Dispose();
    }

    public string Call(string command) => _client.Execute(command.Split(' ')).ToString();

    /// <summary>Runs commands that are separated by semicolons, and joins their replies in the same way.</summary>
    public string CallAll(string commands) => string.Join("; ", commands.Split("; ").Select(Call));

    public Task EventuallyAsync(Func<bool> condition, string what) => _server.EventuallyAsync(() => Task.FromResult(condition()), what);

    /// <summary>Asserts that an import fails and leaves the old data, and returns its message.</summary>
    internal string AssertFails(Func<ImportCommand, int> import)
    {
        CallAll("FLUSHALL; SET old data");
        var failure = Assert.Throws<IOException>(() => import(Importer(TextWriter.Null)));
        Assert.Equal("1; data", CallAll("DBSIZE; GET old"));
        return failure.Message;
    }

    /// <summary>Asserts that an import succeeds, and returns its output.</summary>
    internal string AssertImports(Func<ImportCommand, int> import)
    {
        using var output = new StringWriter();
        Assert.Equal(0, import(Importer(output)));
        return output.ToString();
    }

    internal ImportCommand Importer(TextWriter output) => new([Address], isForced: true, output);
}
