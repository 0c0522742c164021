using System.Buffers;
using System.Diagnostics;
using Akka.Actor;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Resp;

namespace AkkaKv.Hosting;

/// <summary>
/// Submits single-key commands directly to the replica. This bypasses the gateway's threads, so a leased read completes on the caller's.
/// </summary>
internal sealed class LocalClient(StartupGate startup, KeyValueStoreOptions options, ReplicaView view) : StoreClient(startup)
{
    private static readonly TimeSpan SlotPollInterval = TimeSpan.FromMilliseconds(5);

    private int ValueBytesMax =>
        view.State.Features.HasLargeCommands ? options.MaxValueSize : Limits.ValueBytesWithoutUploads(options.MaxValueSize);

    /// <summary>
    /// Waits for the replica's reply. A running replica replies within the request timeout, unless large commands delay it (rule R27).
    /// </summary>
    /// <exception cref="TimeoutException">The replica has stopped.</exception>
    public static async Task<T> WaitAsync<T>(Task<T> reply, IReplicaView view, TimeSpan requestTimeout, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await reply.WaitAsync(requestTimeout * 2, cancellation).ConfigureAwait(false);
            }
            catch (TimeoutException) when (view.Status is { DelaysRequests: true, Ready: true })
            {
                // The replica is working, and will reply.
            }
        }
    }

    public override async Task<RespValue> SendAsync(
        StoreActors actors, string command, ReadOnlyMemory<byte>[] arguments, CancellationToken cancellation)
    {
        var request = new Request(OperationTable.Named(command), arguments, ValueBytesMax);
        if (request.Operation.Validate(request.Arguments, options.MaxKeySize, ValueBytesMax, view.State.Features) is { } error)
        {
            // A server that is not ready may not have applied the entry that raised the feature level.
            throw !view.Status.Ready
                && request.Operation.Validate(request.Arguments, options.MaxKeySize, options.MaxValueSize, Features.Current) is null
                ? KeyValueStoreException.FromError(StatusErrors.For(ReplyStatus.Loading, view))
                : new KeyValueStoreException(error);
        }

        if (options.AwaitsDeployment && view.State.Shard is null)
            throw KeyValueStoreException.FromError(StatusErrors.ForNoSlots(view));

        var started = Stopwatch.GetTimestamp();
        ClientReply reply;
        do
        {
            await WaitForSlotAsync(request, started, cancellation).ConfigureAwait(false);
            reply = request.Operation.Is(CommandFlags.ReadOnly)
                ? await ReadAsync(actors.Replica, request, cancellation).ConfigureAwait(false)
                : await WriteAsync(actors.Replica, request, cancellation).ConfigureAwait(false);
        }
        while (reply.Status == ReplyStatus.SlotPaused || reply.IsNotStarted);

        if (reply.Status != ReplyStatus.Committed)
            throw ExceptionFor(reply.Status, view);
        var status = new ReplyReader().Read(reply.Results.Span, out var value, out _);
        Invariant.Holds(status == OperationStatus.Done);
        return value!;
    }

    /// <summary>Waits while the key's slot is changing its owner, until the request timeout has passed since the call began.</summary>
    private async Task WaitForSlotAsync(Request request, long started, CancellationToken cancellation)
    {
        while (view.State.Shard is { IsPausing: true } shard && shard.AccessTo(HashSlot.Of(request.Key.Span)) == SlotAccess.Paused)
        {
            if (Stopwatch.GetElapsedTime(started) > options.RequestTimeout)
                throw ExceptionFor(ReplyStatus.SlotPaused);
            await Task.Delay(SlotPollInterval, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<ClientReply> ReadAsync(IActorRef replica, Request request, CancellationToken cancellation)
    {
        while (true)
        {
            ClientReply reply = default;
            if (!view.Reads.TryBorrow(request.Arguments[1], item => reply = request.Read(item, view), new RecordItem(), database: 0))
            {
                reply = await SendToReplicaAsync(replica, call => new ClientRead(ReadScope.Key, request.Key, call), request, cancellation)
                    .ConfigureAwait(false);
            }

            if (request.Values is not { IsIncomplete: true } values)
                return reply;
            if (values.Failure is { } failure)
                throw KeyValueStoreException.FromError(failure.Error);
            var loaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            values.Load(isForLog: false, loaded.SetResult);
            try
            {
                await loaded.Task.WaitAsync(options.RequestTimeout, cancellation).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                throw KeyValueStoreException.FromError(StatusErrors.DiskStalled);
            }
        }
    }

    private Task<ClientReply> WriteAsync(IActorRef replica, Request request, CancellationToken cancellation)
    {
        var writer = new OperationWriter();
        writer.Write(request.Operation, request.Arguments, ValueBytesMax);
        var command = writer.Take();
        return SendToReplicaAsync(replica, call => new ClientRequest(command, 1, call), request, cancellation);
    }

    private async Task<ClientReply> SendToReplicaAsync(
        IActorRef replica, Func<PendingCall, object> message, Request request, CancellationToken cancellation)
    {
        var call = new PendingCall(request, view);
        replica.Tell(message(call), ActorRefs.NoSender);
        try
        {
            var reply = await WaitAsync(call.Reply, view, options.RequestTimeout, cancellation).ConfigureAwait(false);
            if (call.Trace is { } trace)
                CommandActivities.AddStages(CallActivities.Source, trace.Times, trace.RepliedAt);
            return reply;
        }
        catch (TimeoutException)
        {
            throw ExceptionFor(
                request.Operation.Is(CommandFlags.ReadOnly) ? ReplyStatus.TryAgain : ReplyStatus.Uncertain);
        }
    }

    private sealed class Request(Operation operation, ReadOnlyMemory<byte>[] arguments, int valueBytesMax)
    {
        private readonly OwnedRequest _request = new(operation.Name, arguments);

        public Operation Operation => operation;

        public RequestArguments Arguments => _request.Arguments;

        public ReadOnlyMemory<byte> Key => _request[1];

        /// <summary>Null unless a read has found its value cold.</summary>
        public LoadedValues? Values { get; private set; }

        /// <summary>Executes a read-only command. Its reply has the form of a write's.</summary>
        public ClientReply Read(Item? item, ReplicaView view)
        {
            if (item is ColdItem cold && !operation.IgnoresValues(Arguments))
                item = (Values ??= new LoadedValues(cold.Address.File.Store)).Find(cold, ItemAccess.Open);
            using var reply = new ReplyWriter(256) { IsResp3 = true };
            var access = view.State.Shard?.Admit(operation, Arguments, reply) ?? SlotAccess.Served;
            var environment = new ReadEnvironment(valueBytesMax + 1024, 0, Random.Shared.NextInt64(), view.State.UsageClock);
            if (access == SlotAccess.Served)
                operation.Read(Arguments, item, reply, environment with { Reads = view.State.Reads });
            return new ClientReply(access == SlotAccess.Paused ? ReplyStatus.SlotPaused : ReplyStatus.Committed, reply.Written.ToArray());
        }
    }

    /// <summary>One request in flight, which receives exactly one reply.</summary>
    private sealed class PendingCall(Request request, ReplicaView view) : IClientReplySink, IClientReadSink
    {
        private readonly TaskCompletionSource<ClientReply> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<ClientReply> Reply => _reply.Task;

        /// <summary>The stage timings of a write and the time of its reply; null unless calls are traced.</summary>
        public (EntryTimes Times, DateTime RepliedAt)? Trace { get; private set; }

        public void OnReply(ClientReply reply)
        {
            if (reply.Times is { } times)
                Trace = (times, DateTime.UtcNow);
            _reply.TrySetResult(reply);
        }

        public void OnReadable(KeyValueState state) =>
            _reply.TrySetResult(request.Read(state.Find(request.Arguments[1], database: 0, ItemAccess.Copy), view));

        public void OnRefused(ReplyStatus status) => _reply.TrySetResult(new ClientReply(status, default));
    }
}
