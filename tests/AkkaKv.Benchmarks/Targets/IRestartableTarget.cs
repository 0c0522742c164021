using System.Collections.Immutable;
using System.Net;

namespace AkkaKv.Benchmarks.Targets;

/// <summary>A store that speaks RESP, and whose servers keep their data through a crash. Servers are identified by their index.</summary>
internal interface IRestartableTarget : IAsyncDisposable
{
    string Version { get; }

    ImmutableArray<IPEndPoint> Servers { get; }

    IEnumerable<ChildProcess> Processes { get; }

    /// <summary>Whether a server forks a child to rewrite its files.</summary>
    bool Forks => false;

    string DataDirectory(int server);

    /// <summary>Returns the length of all files of a stopped server.</summary>
    long DiskBytes(int server) =>
        new DirectoryInfo(DataDirectory(server)).EnumerateFiles("*", SearchOption.AllDirectories).Sum(static file => file.Length);

    /// <summary>Sends SIGKILL, and waits for the end of the process.</summary>
    void Kill(int server);

    /// <summary>Starts a stopped server, and waits until it serves its data.</summary>
    Task StartAndWaitAsync(int server);
}
