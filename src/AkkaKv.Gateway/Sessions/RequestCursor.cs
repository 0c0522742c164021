using System.Numerics;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Cluster;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Pipelining;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Sentinel;
using AkkaKv.Polling;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// A client's unprocessed input, positioned at the current request. A request stays in the buffer until its command has completed, so
/// waiting and retrying copy nothing. Used by the thread that owns the <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class RequestCursor(
    IReplicaView view, RequestLimits limits, ServerTopology topology, ClientMemory clientMemory, UsersMonitor usersMonitor,
    ClientState client, MemoryReservation reservation) : IDisposable
{
    /// <summary>The space that is reserved after a long argument, so that the options which follow it need no larger buffer.</summary>
    private const int SlackBytes = 64 * 1024;

    /// <summary>A longer request gets a buffer of its own, because the pool's next size is 2 MiB.</summary>
    private const int PooledBytesMax = 768 * 1024;

    /// <summary>A request of up to this size exceeds no parser limit that depends on the feature level.</summary>
    private const int AnyLevelBytesMax = 4 * 1024 * 1024;

    private readonly RequestParser _parser = new(RespLimits.BeforeAuthentication);

    /// <summary>The settings whose limits the parser has; null while it has those for unauthenticated clients.</summary>
    private GatewaySettings? _limitedBy;

    /// <summary>The error for a request that began while the level was unknown, if it exceeds <see cref="AnyLevelBytesMax"/>.</summary>
    private string? _unknownLevelError;

    /// <summary>The error for the request that is being skipped; null if none is.</summary>
    private string? _skipError;
    private int _bytes;

    /// <summary>The number of upcoming requests whose keys have been prefetched.</summary>
    private int _prefetched;

    /// <summary>The buffer that the connection fills.</summary>
    public ReceiveBuffer Input { get; } = new();

    /// <summary>True if the rest of a long request must not be received until the client has its reservation.</summary>
    public bool NeedsMemory { get; private set; }

    /// <summary>The memory of the input and of the transaction, which a reservation covers.</summary>
    public long HeldBytes => (long)Input.Bytes + ParserBytes + (Rewritten?.MemoryBytes ?? 0) + (client.Transaction?.MemoryBytes ?? 0);

    /// <inheritdoc cref="RequestParser.RetainedBytes"/>
    public int RetainedBytes => _parser.RetainedBytes;

    /// <summary>The error for a current request that is too long to accept now, and has no command or arguments; otherwise null.</summary>
    public string? Refusal { get; private set; }

    /// <summary>True while a refused request is discarded as it arrives.</summary>
    public bool IsSkipping => _skipError is not null;

    /// <summary>The command of the current request; null between requests, and for an empty request.</summary>
    public CommandSpec? Command { get; private set; }

    public RequestArguments Arguments => Rewritten is null ? _parser.Arguments(Input.Unread) : Rewritten.Arguments;

    /// <summary>The arguments that replace the client's, such as an absolute ID for the <c>$</c> of XREAD; null if none do.</summary>
    public OwnedArguments? Rewritten { get; set; }

    /// <summary>The size of the current request.</summary>
    public int Bytes => _bytes;

    /// <summary>The number of requests consumed so far, which identifies the next one.</summary>
    public long Position { get; private set; }

    /// <inheritdoc cref="RequestParser.IsInline"/>
    public bool IsInline => _parser.IsInline;

    /// <inheritdoc cref="RequestParser.Error"/>
    public string Error => _parser.Error;

    /// <inheritdoc cref="RequestParser.ExcessBytes"/>
    public int ParserBytes => _parser.ExcessBytes;

    /// <summary>Parses the next request and looks up its command.</summary>
    /// <param name="isAuthenticated">False to accept only the small requests that authentication needs.</param>
    public RequestStatus Read(bool isAuthenticated)
    {
        Invariant.Holds(Command is null);
        if (Refusal is not null)
            return RequestStatus.Complete;
        if (_skipError is not null)
            return Skip(_skipError);
        if (!_parser.HasPartialRequest || !isAuthenticated)
            ChooseLimits(isAuthenticated);

        var status = _parser.Read(Input.Unread, out _bytes);
        if (_unknownLevelError is not null && status != RequestStatus.Malformed
            && Math.Max(_bytes, _parser.DeclaredBytes) > AnyLevelBytesMax)
        {
            if (status == RequestStatus.NeedMoreData)
                return Skip(_unknownLevelError);
            Refusal = _unknownLevelError;
            return status;
        }

        NeedsMemory = false;
        if (status == RequestStatus.NeedMoreData && Input.UnreadBytes > ClientMemory.ShortBytesMax / 2 && _parser.HasPartialArray
            && Reserve() is { } error)
        {
            return Skip(error);
        }

        if (status == RequestStatus.Complete && Arguments is { Count: > 0 } arguments)
        {
            Command = (client.IsSentinel ? SentinelCommandTable.Find(arguments) : CommandTable.Find(arguments)) ?? CommandTable.Unknown;
            if (Command == ClusterCommands.Parent)
                Command = ClusterCommands.Resolve(topology, arguments);
        }

        return status;
    }

    /// <summary>Collects the keys of the upcoming reads in a loop's prefetcher.</summary>
    public void ScanAhead(Lookahead lookahead) =>
        _prefetched = lookahead.Scan(Input.Unread, view.State, client.Database, loadsValues: client.User is not null);

    /// <summary>Prefetches the keys of the next reads if the current request is a read, and more input follows.</summary>
    public void Prefetch(ILoopResources loop, bool hasPendingWrites)
    {
        if (_prefetched == 0 && Input.UnreadBytes > 2 * _bytes && Command!.Is(CommandFlags.ReadOnly) && !hasPendingWrites)
        {
            ScanAhead(loop.Lookahead);
            loop.Lookahead.Fetch(view.State);
        }

        _prefetched = Math.Max(0, _prefetched - 1);
    }

    /// <summary>True if the current request has few arguments, and an array that <see cref="TakeBuffer"/> can give away.</summary>
    public bool OwnsBuffer => Input.ReservedBytes > PooledBuffer.BytesMax && Rewritten is null && Arguments.Count <= ReadSet.InlineKeysMax;

    /// <summary>True after <see cref="TakeBuffer"/>, until the request is consumed.</summary>
    public bool IsBufferTaken { get; private set; }

    /// <summary>Gives away the request's array. Earlier <see cref="Arguments"/> still refer to it; later ones have only the name.</summary>
    public byte[] TakeBuffer()
    {
        Invariant.Holds(OwnsBuffer);
        var name = new OwnedArguments();
        var bytes = _bytes;
        name.Add(Arguments[0]);
        Rewritten = name;
        _bytes = 0;
        IsBufferTaken = true;
        return Input.TakeReserved(bytes);
    }

    /// <summary>Removes the current request from the input.</summary>
    public void Consume()
    {
        Input.Consume(_bytes);
        Command = null;
        Rewritten = null;
        Refusal = null;
        IsBufferTaken = false;
        Position++;
    }

    /// <summary>Frees the memory that an idle client does not need.</summary>
    public void Trim()
    {
        Input.Release();
        _parser.TrimExcess();
    }

    public void Dispose() => Input.Dispose();

    /// <summary>Clients do not retry a protocol error, so the highest limits apply while the feature level is unknown.</summary>
    private void ChooseLimits(bool isAuthenticated)
    {
        var settings = isAuthenticated ? limits.Current : null;
        var areLimitsKnown = settings is null || ReferenceEquals(settings, limits.Newest) || usersMonitor.HasCaughtUp;
        _unknownLevelError = areLimitsKnown ? null : StatusErrors.For(ReplyStatus.Loading, view);
        if (_unknownLevelError is not null)
            settings = limits.Newest;
        if (ReferenceEquals(settings, _limitedBy))
            return;
        _limitedBy = settings;
        _parser.SetLimits(settings?.RespLimits ?? RespLimits.BeforeAuthentication);
    }

    /// <summary>
    /// Reserves the memory for the rest of a request. A long value gets its space in one step and is never moved. The space for many
    /// arguments grows by half, or by less if memory is short. Returns the error if the request must be skipped.
    /// </summary>
    private string? Reserve()
    {
        var needed = Math.Max(_parser.DeclaredBytes, Input.UnreadBytes + 1);
        var reserved = Input.ReservedBytes;
        var isPooled = needed <= PooledBytesMax;
        if (!isPooled && IsTooLongForLog(needed))
        {
            var isLimitedByHeap = needed <= limits.Current.LargeReadLimits.MemoryBytes;
            return isLimitedByHeap ? MemoryErrors.CommandIn(view.State.IsTiered) : LargeCommandBudget.MemoryError;
        }

        // A pooled buffer doubles by itself when it is three quarters full.
        var capacity = isPooled ? (int)BitOperations.RoundUpToPowerOf2((uint)needed / 3 * 4)
            : needed <= reserved ? reserved
            : Math.Max(needed + SlackBytes, reserved + (reserved / 8));

        // The old buffer stays until it has been copied into the new one.
        var grows = !isPooled && needed > reserved;
        var others = HeldBytes - Input.Bytes + (grows ? reserved : 0);
        var outcome = reservation.ReserveUnlessSmall(others + capacity);
        NeedsMemory = outcome == ReserveOutcome.MustWait;
        if (outcome == ReserveOutcome.Granted && grows)
        {
            var roomy = Math.Max(capacity, Math.Min(reserved * 3L / 2, Limits.UploadBytesMax));
            Input.Reserve((int)Math.Clamp(reservation.Extend(others + roomy) - others, capacity, roomy));
        }

        return outcome == ReserveOutcome.Refused ? clientMemory.Error : null;
    }

    /// <summary>
    /// Returns true if the replica is sure to refuse the partly received request. For each argument, RESP takes at most
    /// <see cref="RespLimits.HeaderBytesMax"/> more than the log.
    /// </summary>
    private bool IsTooLongForLog(int bytes) =>
        _parser.Arguments(Input.Unread) is { Count: > 0 } arguments && view.State.Features.HasLargeCommands
        && bytes - ((arguments.Count + 1L) * RespLimits.HeaderBytesMax) > limits.CommandBytesMax + SlackBytes
        && CommandTable.Find(arguments[0]) is Operation operation && operation.Is(CommandFlags.Write);

    private RequestStatus Skip(string error)
    {
        var status = _parser.Skip(Input.Unread, out var skipped);
        Input.Consume(skipped);
        var isSkipped = status == RequestStatus.Complete;
        _skipError = isSkipped ? null : error;
        Refusal = isSkipped ? error : null;
        return status;
    }
}
