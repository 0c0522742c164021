using System.Collections.Concurrent;
using Hangfire;
using Hangfire.Redis.StackExchange;
using Xunit.Abstractions;

namespace AkkaKv.Libraries.Tests;

public sealed class HangfireTests(LibraryFixture fixture, ITestOutputHelper output) : LibraryTestsBase(fixture, output)
{
    [Fact]
    public Task Each_job_runs() => RunScenarioAsync(async () =>
    {
        const int jobs = 40;
        const int inFlightMax = 3;
        var second = TimeSpan.FromSeconds(1);
        await using var redis = await ConnectAsync();
        var storage = new RedisStorage(redis, new() { Prefix = $"{{{NewName("hangfire")}}}:", FetchTimeout = second });
        var (client, monitor) = (new BackgroundJobClient(storage), storage.GetMonitoringApi());
        using var server = new BackgroundJobServer(
            new() { WorkerCount = 8, SchedulePollingInterval = second, ShutdownTimeout = second }, storage);

        for (var job = 0; job < jobs; job++)
        {
            if (job == jobs / 2)
                await KillServerAsync();
            var number = job;
            await UntilDoneAsync(() => Task.Run(() => client.Enqueue(() => Job.Run(number))));
        }

        await UntilDoneAsync(() => Task.Run(() => client.Schedule(() => Job.Run(jobs), second)));

        // A job that was running when the server died may have lost its worker or its lock. Hangfire retries such jobs from its fetched
        // list after a minute or two, so being on that list counts as success.
        await UntilAsync(() => Task.Run(() =>
        {
            var left = Enumerable.Range(0, jobs + 1).Except(Job.Done.Keys).ToList();
            return left.Count <= inFlightMax
                && !left.Except(monitor.FetchedJobs("default", 0, jobs).Select(static job => (int)job.Value.Job.Args[0])).Any();
        }));
    });
}

/// <summary>The job body. Hangfire stores the name of a public method and its arguments.</summary>
public static class Job
{
    internal static readonly ConcurrentDictionary<int, bool> Done = [];

    public static void Run(int number) => Done[number] = true;
}
