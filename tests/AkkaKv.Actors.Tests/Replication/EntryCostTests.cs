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
    private const int Writes = 100;
    private const int MessagesMax = 14, DecodesMax = 7;

    private static int _messages;

    [Fact]
    public async Task Lone_write_at_a_follower_takes_no_more_messages_and_decodes_than_its_budget()
    {
        var mailbox = $"{ReplicationThread.Dispatcher}.mailbox-type = \"{typeof(CountingMailbox).AssemblyQualifiedName}\"";
        await using var cluster = await InProcessCluster.StartedAsync(3, server => server.Hocon = mailbox);
        var leader = await cluster.LeaderAsync();
        var follower = cluster.All.First(server => server != leader);
        var (messages, decodes) = (new int[Writes], new long[Writes]);

        for (var i = 0; i < Writes; i++)
        {
            var before = (Messages: Volatile.Read(ref _messages), Decodes: DecodeCounter.Count);
            await follower.PutAsync("key", "value");
            (messages[i], decodes[i]) = (Volatile.Read(ref _messages) - before.Messages, DecodeCounter.Count - before.Decodes);
        }

        // Heartbeats and timers add to some writes, and the last message of one may count for the next.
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
            return hasMessage;
        }
    }
}
