using System.Collections.Concurrent;
using System.Diagnostics;
using StackExchange.Redis;
using Xunit.Abstractions;

namespace AkkaKv.Libraries.Tests;

/// <summary>
/// The base class of library tests: a library does its work, its server is killed, and the library must continue. The libraries are
/// unmodified, and use only settings that an application would use.
/// </summary>
public abstract class LibraryTestsBase(LibraryFixture fixture, ITestOutputHelper output) : IClassFixture<LibraryFixture>
{
    private protected static readonly TimeSpan Timeout = Wait.Timeout;

    private static int _names;

    /// <summary>The StackExchange.Redis configuration string for all servers.</summary>
    private protected static string Configuration => $"{string.Join(',', Servers)},connectTimeout=1000,abortConnect=false";

    private protected static IReadOnlyList<string> Servers => LibraryFixture.Servers;

    private protected async Task RunScenarioAsync(Func<Task> scenario)
    {
        try
        {
            // An earlier test of any class may have restarted a server.
            await LibraryFixture.WaitForAllAsync();
            await scenario();
        }
        finally
        {
            Log("done");
            await fixture.RestartServerAsync();
        }
    }

    /// <summary>Kills the server that the library is connected to, which is also the leader.</summary>
    private protected async Task KillServerAsync()
    {
        Log("waits for the server to die");
        await fixture.KillServerAsync();
        Log("the server is dead");
    }

    /// <summary>Logs a timestamped line. All tests wait for the slowest one, and these lines identify it.</summary>
    private void Log(string message) => output.WriteLine($"{DateTime.UtcNow:HH:mm:ss.fff} {message}");

    private protected static async Task<ConnectionMultiplexer> ConnectAsync(string extraOptions = "") =>
        await ConnectionMultiplexer.ConnectAsync(Configuration + extraOptions);

    /// <summary>
    /// Connects for a test that kills no server and repeats no command. Its timeouts outlast a loaded machine. With them, a command that is
    /// queued for a killed server would delay all other tests.
    /// </summary>
    private protected static Task<ConnectionMultiplexer> ConnectPatientlyAsync(string options)
    {
        var milliseconds = (int)Timeout.TotalMilliseconds;
        return ConnectionMultiplexer.ConnectAsync($"{options},connectTimeout={milliseconds},asyncTimeout={milliseconds}");
    }

    /// <summary>Returns a name that is unique across tests and test runs.</summary>
    private protected static string NewName(string prefix = "test") =>
        $"{prefix}-{Environment.ProcessId}-{Interlocked.Increment(ref _names)}";

    /// <summary>Retries while the condition is false or throws, as applications do during a failover.</summary>
    /// <param name="condition">The condition.</param>
    /// <param name="timeout">The timeout; null for <see cref="Timeout"/>.</param>
    internal static async Task UntilAsync(Func<Task<bool>> condition, TimeSpan? timeout = null)
    {
        var limit = timeout ?? Timeout;
        var start = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                if (await condition())
                    return;
                Assert.True(Stopwatch.GetElapsedTime(start) < limit, "The condition did not become true in time.");
            }
            catch (Exception e) when (e is not Xunit.Sdk.XunitException && Stopwatch.GetElapsedTime(start) < limit)
            {
                // The connection is lost or not yet established.
            }

            await Task.Delay(20);
        }
    }

    internal static Task UntilDoneAsync(Func<Task> action) => UntilAsync(async () =>
    {
        await action();
        return true;
    });

    /// <summary>
    /// Increments a counter from several clients while their server is killed. Each acknowledged increment must count exactly once, and
    /// each failed one at most once.
    /// </summary>
    private protected async Task CountThroughKillAsync(Func<Task<long>> increment, Func<Task<long>> read, bool restartsServer = false)
    {
        const int clients = 8;
        const int countsAfterwards = 10;
        var counted = new ConcurrentDictionary<long, bool>();
        var failed = 0;
        var isKilled = false;

        var counting = Enumerable.Range(0, clients).Select(_ => Task.Run(CountAsync)).ToList();
        await KillServerAsync();
        if (restartsServer)
            await fixture.RestartServerAsync();
        Volatile.Write(ref isKilled, true);
        await Task.WhenAll(counting);

        long sum = 0;
        await UntilDoneAsync(async () => sum = await read());
        output.WriteLine($"{counted.Count} counted, {failed} failed, the sum is {sum}");
        Assert.InRange(sum, counted.Count, counted.Count + failed);

        async Task CountAsync()
        {
            for (var afterwards = 0; afterwards < countsAfterwards;)
            {
                var isAfterwards = Volatile.Read(ref isKilled);
                await UntilDoneAsync(async () =>
                {
                    Interlocked.Increment(ref failed);
                    var count = await increment();
                    Assert.True(counted.TryAdd(count, true), $"Two increments returned {count}.");
                    Interlocked.Decrement(ref failed);
                });
                if (isAfterwards)
                    afterwards++;
                await Task.Delay(1);
            }
        }
    }
}
