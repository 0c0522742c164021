using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Memory;

/// <summary>
/// Measures what one client holds, and sets its <see cref="MemoryCharge"/>. That happens before each wait, because only then can the memory
/// of many clients add up. A client whose requests and replies pass at once holds nothing, and touches no shared counter. Used by the
/// thread that owns the <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class ClientMeter(CommandContext context, RequestCursor requests, ColdRead cold, WriteExecutor writes, PushWriter pushes)
{
    private readonly ClientState _client = context.Client;

    public long KeptBytes => _client.KeptBytes + requests.RetainedBytes + writes.Batch.RetainedBytes
        + (_client.Blocking.IsBlocked ? requests.HeldBytes : 0);

    /// <summary>A blocked client may wait for any time, so all that its command holds counts as kept.</summary>
    private long RequestBytes => (_client.Blocking.IsBlocked ? 0 : requests.HeldBytes) + cold.LoadedBytes;

    private long OutputBytes =>
        context.ReplyMemoryBytes - pushes.BorrowedBytes + writes.Batch.MemoryBytes + _client.Connection.BacklogBytes;

    public void Update() => _client.Memory.Set(RequestBytes, OutputBytes, KeptBytes);

    /// <summary>Ends the client's reservation, if it has one. The buffers that the client still holds stay charged.</summary>
    public void EndReservation()
    {
        if (!context.Reservation.IsActive)
            return;

        // The next client in the queue must see the charge before it takes its turn.
        _client.Memory.EndReservation(RequestBytes, OutputBytes, KeptBytes);
        context.Reservation.End();
    }
}
