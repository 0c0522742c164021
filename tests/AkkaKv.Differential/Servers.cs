using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace AkkaKv.Differential;

/// <summary>Runs Redis and a one-server AkkaKv cluster on four consecutive loopback ports, in a temporary directory.</summary>
internal sealed class Servers : IDisposable
{
    private const string LevelProbe = "redis.call('SET', KEYS[1], 'abc') return redis.call('GETRANGE', KEYS[1], 0, -5)";

    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("akkakv-differential-");
    private readonly List<Process> _processes = [];

    public Connection StartRedis(string executable, int port)
    {
        // A high timer frequency ends the 1 ms timeouts of blocking commands on time.
        Start(port, executable, "--bind", "127.0.0.1", "--port", $"{port}", "--save", "", "--hz", "500");
        return Connect(port, connection => !connection.Send("PING").IsError);
    }

    public Connection StartAkkaKv(int port)
    {
        var server = $"id = 1, host = \"127.0.0.1\", client-port = {port}, cluster-port = {port + 1}, http-port = {port + 2}";
        File.WriteAllText(Path.Combine(_directory.FullName, "akkakv.conf"), $"akkakv.servers = [{{ {server} }}]");
        var program = Path.Combine(AppContext.BaseDirectory, "AkkaKv.Server.dll");
        Start(port, "dotnet", program, "serve", "--config", "akkakv.conf", "--server", "1", "--data", "data");

        // The probe returns "a" once the cluster has committed feature level 3, which has the corrected commands.
        return Connect(port, connection => connection.Send("EVAL", LevelProbe, "1", "k").Text == "a");
    }

    public void Dispose()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        _directory.Delete(recursive: true);
    }

    private void Start(int port, string executable, params string[] arguments)
    {
        // The test flushes whatever it connects to, so the port must not belong to another server.
        using (var probe = new TcpListener(IPAddress.Loopback, port)) probe.Start();
        var start = new ProcessStartInfo(executable, arguments) { WorkingDirectory = _directory.FullName, RedirectStandardOutput = true };
        var process = Process.Start(start)!;
        process.BeginOutputReadLine();
        _processes.Add(process);
    }

    private Connection Connect(int port, Func<Connection, bool> isReady)
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < StartTimeout && !_processes[^1].WaitForExit(100);)
        {
            try
            {
                var connection = new Connection(port);
                if (isReady(connection)) return connection;
                connection.Dispose();
            }
            catch (SocketException)
            {
                // The server is not listening yet.
            }
        }

        throw new IOException($"The server on port {port} did not start.");
    }
}
