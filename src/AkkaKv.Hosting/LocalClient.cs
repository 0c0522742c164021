using System.Buffers;
using System.Diagnostics;
using Akka.Actor;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Resp;

namespace AkkaKv.Hosting;

/// <summary>Gives commands of one key to the replica of this process, as a session of a client does.</summary>
internal sealed class LocalClient(KeyValueStoreOptions options, ReplicaView view)
{
    private static readonly ActivitySource Activities = new(KeyValueStore.ActivitySourceName);

    /// <summary>Somebody traces the calls.</summary>
    public static bool IsTraced => Activities.HasListeners();

    /// <summary>The replica answers everything within the request's time-out; one that is gone never does.</summary>
    private readonly TimeSpan _patience = options.RequestTimeout * 2;

    private volatile IActorRef? _replica;

    /// <summary>That of the actor system that runs now.</summary>
    public IActorRef? Replica
    {
        get => _replica;
        set => _replica = value;
    }

    /// <exception cref="KeyValueStoreException">It was not done, or not surely.</exception>
    public async Task<RespValue> AskAsync(string command, ReadOnlyMemory<byte>[] arguments, CancellationToken cancellation)
    {
        // A part of what the application does just then, for whoever traces it; null while nobody does.
        using var activity = Activities.StartActivity(command.ToUpperInvariant(), ActivityKind.Client);
        activity?.SetTag("db.system.name", "akkakv").SetTag("db.operation.name", activity.OperationName);
        try
        {
            return await CarryOutAsync(command, arguments, cancellation).ConfigureAwait(false);
        }
        catch (KeyValueStoreException problem)
        {
            activity?.SetStatus(ActivityStatusCode.Error, problem.Message);
            throw;
        }
    }

    private async Task<RespValue> CarryOutAsync(string command, ReadOnlyMemory<byte>[] arguments, CancellationToken cancellation)
    {
        var request = new Request(OperationTable.Named(command), arguments, options.MaxValueSize);
        if (request.Operation.Validate(request.Arguments, options.MaxKeySize, options.MaxValueSize, view.State.Level) is { } objection)
            throw new KeyValueStoreException(objection);

        var reply = request.Operation.Is(CommandFlags.ReadOnly)
            ? await ReadAsync(request, cancellation).ConfigureAwait(false)
            : await WriteAsync(request, cancellation).ConfigureAwait(false);
        var status = new ReplyReader().Read(reply.Span, out var value, out _);
        Invariant.Holds(status == OperationStatus.Done);
        return value!.IsError ? throw new KeyValueStoreException(value.Text) : value;
    }

    private async Task<ReadOnlyMemory<byte>> ReadAsync(Request request, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> reply = default;
        return view.Reads.TryGet(request.Arguments[1], item => reply = request.Read(item, view))
            ? reply
            : await AskReplicaAsync(call => new ClientRead(ReadScope.Key, request.Key, call), request, cancellation).ConfigureAwait(false);
    }

    private async Task<ReadOnlyMemory<byte>> WriteAsync(Request request, CancellationToken cancellation)
    {
        var writer = new OperationWriter();
        writer.Write(request.Operation, request.Arguments, options.MaxValueSize);
        var command = writer.Take();
        while (true)
        {
            var reply = await AskReplicaAsync(call => new ClientRequest(command, 1, call), request, cancellation).ConfigureAwait(false);
            if (!reply.IsEmpty)
                return reply; // Otherwise others had asked for too much at once, and it is still to be executed.
        }
    }

    private async Task<ReadOnlyMemory<byte>> AskReplicaAsync(Func<Call, object> message, Request request, CancellationToken cancellation)
    {
        var call = new Call(request, view);
        if (_replica is not { } replica)
            throw new KeyValueStoreException(ReplyStatus.Loading);

        replica.Tell(message(call), ActorRefs.NoSender);
        try
        {
            var answer = await call.Answer.WaitAsync(_patience, cancellation).ConfigureAwait(false);
            if (call.Trace is { } trace)
                CommandActivities.AddStages(Activities, trace.Times, trace.Answered);
            return answer;
        }
        catch (TimeoutException)
        {
            throw new KeyValueStoreException(request.Operation.Is(CommandFlags.ReadOnly) ? ReplyStatus.TryAgain : ReplyStatus.Uncertain);
        }
    }

    /// <summary>A command and its arguments.</summary>
    private sealed class Request(Operation operation, ReadOnlyMemory<byte>[] arguments, int valueBytesMax)
    {
        private readonly OwnedRequest _words = new(operation.Name, arguments);

        public Operation Operation => operation;

        public RequestArguments Arguments => _words.Arguments;

        public ReadOnlyMemory<byte> Key => _words[1];

        /// <summary>Answers a command that only reads, in RESP3.</summary>
        public byte[] Read(Item? item, ReplicaView view)
        {
            using var reply = new ReplyWriter(256) { IsResp3 = true };
            operation.Read(Arguments, item, reply, new ReadEnvironment(valueBytesMax + 1024, UsageClock: view.State.UsageClock));
            return reply.Written.ToArray();
        }
    }

    /// <summary>What is under way, and its one answer.</summary>
    private sealed class Call(Request request, ReplicaView view) : IClientReplySink, IClientReadSink
    {
        private readonly TaskCompletionSource<ReadOnlyMemory<byte>> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<ReadOnlyMemory<byte>> Answer => _answer.Task;

        /// <summary>Where the time of a write went, and when it was answered; null while nobody traces calls.</summary>
        public (EntryTimes Times, DateTime Answered)? Trace { get; private set; }

        public void OnReply(ClientReply reply)
        {
            if (reply.Times is { } times)
                Trace = (times, DateTime.UtcNow);
            if (reply.Status == ReplyStatus.Committed)
                _answer.TrySetResult(reply.Results);
            else
                OnRefused(reply.Status);
        }

        public void OnReadable(KeyValueState state) => _answer.TrySetResult(request.Read(state.Find(request.Arguments[1]), view));

        public void OnRefused(ReplyStatus status) => _answer.TrySetException(new KeyValueStoreException(status));
    }
}
