using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Memory;

internal enum ReserveOutcome : byte
{
    Granted,

    /// <summary>The client must wait (<see cref="ProcessorWaits.AwaitMemory"/>), and its command then starts over.</summary>
    MustWait,

    /// <summary>The command must fail with <see cref="ClientMemory.Error"/>.</summary>
    Refused,
}

/// <summary>
/// The memory that one client has reserved for its current command or transaction. Sizes are totals, which include what the request and
/// the transaction already take. Used by the thread that owns the <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class MemoryReservation(GatewaySettings settings, ClientMemory clientMemory, ClientState client, WaitTimer timer)
{
    private bool _isRefused;

    public ClientState Client => client;

    public MemoryCharge Charge => client.Memory;

    public LinkedListNode<MemoryReservation> Node => field ??= new(this);

    /// <summary>The size that the client has asked for last.</summary>
    public long Bytes { get; private set; }

    /// <summary>The part of <see cref="Bytes"/> that the client does not have yet.</summary>
    public long MissingBytes => Bytes - Charge.CommandBytes;

    /// <summary>True if the size could be granted once all other clients have freed their buffers.</summary>
    public bool FitsBesideOwnBuffers => MissingBytes <= clientMemory.ReservableBytes - clientMemory.KeptBytes - Charge.BufferBytes;

    /// <summary>True if <see cref="End"/> has anything to do.</summary>
    public bool IsActive => Bytes > 0 || Charge.ReservedBytes > 0;

    /// <summary>Reserves memory, unless the work is so small that it is enough to charge it before the client's next wait.</summary>
    public ReserveOutcome ReserveUnlessSmall(long bytes) =>
        bytes <= ClientMemory.ShortBytesMax || clientMemory.IsSmallAndFits(bytes) ? ReserveOutcome.Granted : Reserve(bytes);

    public ReserveOutcome Reserve(long bytes)
    {
        if (_isRefused)
            return ReserveOutcome.Refused;
        if (bytes <= Charge.ReservedBytes)
            return ReserveOutcome.Granted;
        Bytes = bytes;
        return clientMemory.Reservations.TryGrant(this) ? ReserveOutcome.Granted : ReserveOutcome.MustWait;
    }

    /// <summary>
    /// Raises the reservation towards a size without waiting, and returns its size; see <see cref="ReservationQueue.Extend"/>.
    /// </summary>
    public long Extend(long bytes)
    {
        clientMemory.Reservations.Extend(Charge, bytes);
        return Charge.ReservedBytes;
    }

    /// <summary>
    /// Waits after <see cref="ReserveOutcome.MustWait"/>. Returns the latest time to call again, or null once the command can start over.
    /// </summary>
    public long? Await(long now, bool mayWait)
    {
        var wait = CommandWait.UntilWoken(WaitReason.Memory, CommandWait.TimeoutOf(settings.MemoryWait));
        var outcome = clientMemory.Reservations.Await(this);
        if (outcome == ReserveOutcome.MustWait && mayWait && timer.NextCheck(wait, now) is { } until)
            return until;
        if (outcome == ReserveOutcome.MustWait)
            clientMemory.Reservations.Leave(this);
        _isRefused = outcome != ReserveOutcome.Granted;
        timer.Stop(WaitReason.Memory);
        return null;
    }

    /// <summary>Gives up the client's place in the queue, and forgets a refusal. The caller then measures the client's memory.</summary>
    public void End()
    {
        clientMemory.Reservations.Leave(this);
        Bytes = 0;
        _isRefused = false;
        timer.Stop(WaitReason.Memory);
    }
}
