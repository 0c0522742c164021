using System.Runtime.InteropServices;
using AkkaKv.Core;
using AkkaKv.Hosting;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Http;
using AkkaKv.Storage;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Server.Hosting;

/// <summary>
/// The process of one server: signals, HTTP, exit code, and one life of the server in the cluster after the other.
/// </summary>
internal sealed class ServerProcess
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(20);

    private readonly KeyValueStore _store;
    private readonly RecentEvents _events;
    private readonly ILoggerFactory _loggers;

    private ServerProcess(KeyValueStore store, RecentEvents events, ILoggerFactory loggers) =>
        (_store, _events, _loggers) = (store, events, loggers);

    /// <summary>Runs until it is asked to stop.</summary>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(KeyValueStoreOptions options)
    {
        using var stop = new CancellationTokenSource();
        void OnSignal(PosixSignalContext context)
        {
            context.Cancel = true;
            stop.Cancel();
        }

        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal);

        using var events = new RecentEvents();
        using var loggers = LoggerFactory.Create(log => ServerLog.Configure(log, events));
        using var traces = Traces.Begin(options);
        using var store = new KeyValueStore(options, Die);
        if (Environment.GetEnvironmentVariable(ChildServer.SupervisedVariable) is not null)
        {
            StopWithParent(stop);
            new Thread(() => TellParentWhenReady(store)) { IsBackground = true, Name = "readiness" }.Start();
        }

        return await new ServerProcess(store, events, loggers).RunAsync(stop.Token).ConfigureAwait(false);
    }

    private async Task<int> RunAsync(CancellationToken stop)
    {
        var log = _loggers.CreateLogger("AkkaKv.Server");
        var options = _store.Options;
        log.LogInformation("Server {Id} starts with its data in {Directory}", options.ServerId, options.DataDirectory);
        // The engine's transport would keep a pool of 16 MiB for a few small messages a second. It can be told in no other way.
        Environment.SetEnvironmentVariable("io.netty.allocator.type", "unpooled");
        ShortPauses.Begin();
        try
        {
            _store.Open();
            using var spare = new SpareMemory(_store);
            await using var http = await HttpEndpoints.StartAsync(_store, _events, _loggers).ConfigureAwait(false);
            await ServerLife.RunAsync(_store, _loggers, stop).ConfigureAwait(false);
            while (!stop.IsCancellationRequested)
            {
                log.LogWarning("This server was taken out of the cluster; it comes back");
                await Task.Delay(Pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!stop.IsCancellationRequested)
                    await ServerLife.RunAsync(_store, _loggers, stop).ConfigureAwait(false);
            }

            log.LogInformation("Server {Id} has stopped", options.ServerId);
            return ExitCode.Stopped;
        }
        catch (StoreRefusedException refused)
        {
            log.LogCritical("{Problem}", refused.Message);
            return ExitCode.BadConfiguration;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            log.LogCritical("{Problem}", e.Message);
            return ExitCode.RuntimeFailure;
        }
    }

    /// <summary>
    /// Ends the process on the spot (rule R13): what is in memory is not trusted any more, not even to say good-bye.
    /// </summary>
    private static void Die(Exception reason)
    {
        var (code, text) = reason switch
        {
            DamagedDataException damaged => (
                ExitCode.DamagedData, $"{damaged.Message} (start with --discard-damaged to be filled again by the other servers)"),
            SoftwareTooOldException old => (ExitCode.BadConfiguration, old.Message),
            StoreRefusedException refused => (ExitCode.BadConfiguration, refused.Message),
            ConfigurationProblemException problem => (ExitCode.BadConfiguration, problem.Message),
            IOException problem => (ExitCode.RuntimeFailure, problem.Message),
            StorageFailureException failure => (ExitCode.RuntimeFailure, $"The disk failed: {failure.Message}"),
            InvariantException broken => (ExitCode.RuntimeFailure, $"An invariant does not hold: {broken}"),
            _ => (ExitCode.RuntimeFailure, reason.ToString()),
        };
        Console.Error.WriteLine(text);
        Environment.Exit(code);
    }

    private static void TellParentWhenReady(KeyValueStore store)
    {
        while (!store.View.Status.Ready)
            Thread.Sleep(BetweenLooks);
        Console.WriteLine(ChildServer.ReadyLine);
    }

    private static void StopWithParent(CancellationTokenSource stop)
    {
        var thread = new Thread(() =>
        {
            while (Console.In.Read() >= 0)
            {
            }

            try
            {
                stop.Cancel();
            }
            catch (ObjectDisposedException)
            {
                // The server has stopped already.
            }
        })
        {
            IsBackground = true,
            Name = "parent watch",
        };
        thread.Start();
    }
}
