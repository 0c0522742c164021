using Akka.Actor;
using Akka.Cluster;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Server.Hosting;

/// <summary>
/// Keeps the server in the Akka.NET cluster. A downed member can rejoin only with a new actor system, so membership has one of its own. The
/// replica and its clients do not notice when it is replaced (rule R13).
/// </summary>
/// <param name="createSystem">Creates an actor system.</param>
/// <param name="startActors">Starts the actors that join the cluster.</param>
/// <param name="log">Receives the reasons for a new actor system.</param>
internal sealed class ClusterMembership(Func<ActorSystem> createSystem, Action<ActorSystem> startActors, ILogger log)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Returns a task that completes when a system must be replaced by one with other roles, or is cancelled.</summary>
    public Func<ActorSystem, CancellationToken, Task> WhenOutdated { get; init; } =
        static (_, cancellation) => Task.Delay(Timeout.Infinite, cancellation);

    /// <summary>Runs one actor system after another, and leaves the cluster on cancellation. The task never fails.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                if (await RunOnceAsync(stop).ConfigureAwait(false))
                    log.LogInformation("This server's role has changed, so it is rejoining the Akka.NET cluster");
                else if (!stop.IsCancellationRequested)
                    log.LogWarning("This server was removed from the cluster and is rejoining");
            }
            catch (Exception failure)
            {
                log.LogWarning("Could not start Akka.NET's cluster, and will retry: {Problem}", failure.GetBaseException().Message);
            }

            await Task.Delay(RetryDelay, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>True if the system was ended because of its roles.</returns>
    private async Task<bool> RunOnceAsync(CancellationToken stop)
    {
        // Akka.NET blocks while it starts, and waits for the thread pool.
        var system = await Task.Factory.StartNew(
            createSystem, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            startActors(system);
            var outdated = WhenOutdated(system, ended.Token);
            await Task.WhenAny(system.WhenTerminated, outdated).ConfigureAwait(false);
            return outdated.IsCompletedSuccessfully;
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);

            // A downed member lingers for seconds. A stopping process need not wait for that, but a new system needs the port.
            var shutdown = CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance);
            while (!shutdown.IsCompleted && !(stop.IsCancellationRequested && IsDown(system)))
                await Task.Delay(PollInterval, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private static bool IsDown(ActorSystem system) =>
        system.HasExtension<Cluster>() && Cluster.Get(system).SelfMember.Status == MemberStatus.Down;
}
