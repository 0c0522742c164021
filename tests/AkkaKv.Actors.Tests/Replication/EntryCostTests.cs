using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Core.Operations;
using Xunit.Abstractions;

namespace AkkaKv.Actors.Tests.Replication;

/// <summary>
/// Counts the parts of an entry's fixed cost that cannot be seen from outside a process. <c>CommandCostTests</c> of the server counts the
/// others. Raise a limit only together with new measurements of the benchmark.
/// </summary>
[CollectionDefinition(nameof(EntryCostTests), DisableParallelization = true)]
[Collection(nameof(EntryCostTests))]
public sealed class EntryCostTests(ITestOutputHelper output)
{
    private const int Writes = 100, AttemptsMax = 10 * Writes;
    private const int MessagesMax = 14, DecodesMax = 7;

    private static int _messages, _ticks;

    [Fact]
    public async Task Lone_write_at_a_follower_takes_no_more_messages_and_decodes_than_its_budget()
    {
        var mailbox = $"{ReplicationThread.Dispatcher}.mailbox-type = \"{typeof(CountingMailbox).AssemblyQualifiedName}\"";

        // On a busy machine, most writes would include a heartbeat of the default interval.
        await using var cluster = await InProcessCluster.StartedAsync(
            3, server => (server.Hocon, server.HeartbeatInterval) = (mailbox, TimeSpan.FromSeconds(1)));
        var leader = await cluster.LeaderAsync();
        var follower = cluster.All.First(server => server != leader);
        var (messages, decodes) = (new int[Writes], new long[Writes]);

        // A write that a busy machine delays until a timer fires is repeated.
        for (int i = 0, attempts = 0; i < Writes; attempts++)
        {
            Assert.True(attempts < AttemptsMax, "A timer fires during nearly every write.");
            var before = (Messages: Volatile.Read(ref _messages), Decodes: DecodeCounter.Count, Ticks: Volatile.Read(ref _ticks));
            await follower.PutAsync("key", "value");
            (messages[i], decodes[i]) = (Volatile.Read(ref _messages) - before.Messages, DecodeCounter.Count - before.Decodes);
            if (Volatile.Read(ref _ticks) == before.Ticks)
                i++;
        }

        // The last message of one write may count for the next.
        var median = (Messages: messages.Order().ElementAt(Writes / 2), Decodes: decodes.Order().ElementAt(Writes / 2));
        output.WriteLine($"{median}");
        Assert.InRange(median.Messages, 1, MessagesMax);
        Assert.InRange(median.Decodes, 0, DecodesMax);
    }

    private sealed class CountingMailbox(Settings settings, Config config) : MailboxType(settings, config)
    {
        public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new CountingQueue();
    }

    private sealed class CountingQueue : UnboundedMessageQueue, IMessageQueue
    {
        bool IMessageQueue.TryDequeue(out Envelope envelope)
        {
            var hasMessage = TryDequeue(out envelope);
            if (hasMessage)
                Interlocked.Increment(ref _messages);
            if (envelope.Message?.GetType().Name == "Tick") // The type is not accessible.
                Interlocked.Increment(ref _ticks);
            return hasMessage;
        }
    }
}
