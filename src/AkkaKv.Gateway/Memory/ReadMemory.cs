using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Gateway.Transactions;

namespace AkkaKv.Gateway.Memory;

/// <summary>
/// Reserves the memory of one client's current read, whose size is not known in advance. A fast read runs first, and then reserves the size
/// of its reply. A slow one runs under a limit, its allowance, which is reserved from the free memory without waiting. If it exceeds that,
/// it waits for four times as much and starts over. Used by the thread that owns the <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class ReadMemory(CommandContext context, RequestCursor requests, ClientMemory clientMemory)
{
    /// <summary>The memory of a key that a read has looked up.</summary>
    private const int KeyBytes = 128;

    /// <summary>The allowance of a read that could reserve no memory. Only as many run at once as the thread pool has threads.</summary>
    private const int AllowanceBytesMin = ReadSet.InlineBytesMax;

    /// <summary>The least allowance for which a read waits, so that it does not start over many times.</summary>
    private const int RaisedBytesMin = 2 * 1024 * 1024;

    /// <summary>The allowance with which a read of the change stream fills its reply.</summary>
    private const int ChangesBytes = 8 * 1024 * 1024;

    /// <summary>The room in a reply for its framing, beyond the memory limit.</summary>
    private const int FramingBytes = 1024;

    private long _allowedBytes;
    private long _valueBytes;

    /// <summary>The largest allowance that was too small for the current read; 0 if none was.</summary>
    private long _exceededBytes;

    /// <summary>The allowance for which the next attempt waits, if the previous one could tell; otherwise 0.</summary>
    public long NeededBytes { get; set; }

    /// <summary>True if the last allowance was not the highest.</summary>
    public bool MayRaise => _allowedBytes < AllowanceBytesMax;

    private GatewaySettings Settings => context.Settings;

    /// <summary>The highest allowance. The reply of a large read may always be as long as that of an ordinary one.</summary>
    private long AllowanceBytesMax => Math.Max(Settings.LargeReadLimits.MemoryBytes, Limits.OrdinaryMemoryBytesMax);

    /// <summary>The allowance for which the read waits; 0 until one was too small.</summary>
    private long RaisedBytes => _exceededBytes == 0 ? 0 : Math.Min(AllowanceBytesMax, Math.Max(RaisedBytesMin, 4 * _exceededBytes));

    /// <summary>The memory of the request, of the keys and cold values that it looks up, and of a transaction's copy.</summary>
    private long InputBytes => requests.HeldBytes + _valueBytes + (context.Client.Transaction is { IsOpen: true } transaction
        ? transaction.Bytes + (transaction.CanBePinned ? transaction.Lookups!.Value * KeyBytes : 0)
        : (long)requests.Arguments.Count * KeyBytes);

    /// <summary>Reserves the memory for the keys of WATCH.</summary>
    public ReserveOutcome ReserveForWatch()
    {
        var bytes = (context.Client.Transaction?.MemoryBytes ?? 0) + WatchList.MemoryBytesOf(requests.Arguments.Count, requests.Bytes);
        return context.Reservation.ReserveUnlessSmall(bytes + requests.Input.Bytes);
    }

    /// <summary>Reserves the memory for all cold values of the read.</summary>
    public ReserveOutcome ReserveForValues(long bytes)
    {
        _valueBytes = bytes;
        return context.Reservation.ReserveUnlessSmall(InputBytes);
    }

    public void ForgetValues() => _valueBytes = 0;

    /// <summary>An allowance counts twice, because it limits the reply and the temporary memory separately.</summary>
    public ReserveOutcome ReserveForThreadPool()
    {
        var input = InputBytes;
        if (NeededBytes > 0)
            return context.Reservation.Reserve(input + NeededBytes);
        if (_exceededBytes > 0)
        {
            // The read may well need less than the raised allowance, so in a small heap it reserves only half of what is available.
            var least = Math.Max(_exceededBytes * 9 / 8, (clientMemory.ReservableBytes - clientMemory.KeptBytes - input) / 2);
            return context.Reservation.Reserve(input + Math.Min(2 * RaisedBytes, least));
        }

        return input - requests.Input.Bytes <= ClientMemory.ShortBytesMax
            ? ReserveOutcome.Granted
            : context.Reservation.ReserveUnlessSmall(input);
    }

    /// <param name="isOnReplica">True on the replica's thread, which may write any number of replies before one is charged.</param>
    public ReserveOutcome ReserveForReply(bool isOnReplica)
    {
        var bytes = requests.HeldBytes + context.ReplyBytes;
        return isOnReplica ? context.Reservation.Reserve(bytes) : context.Reservation.ReserveUnlessSmall(bytes);
    }

    /// <summary>Limits an attempt without an allowance to the part of the memory that is not reserved. It escalates beyond that.</summary>
    public ReadEnvironment WithoutAllowance(in ReadEnvironment environment) =>
        Limit(environment, Math.Clamp(clientMemory.Limit / 8, AllowanceBytesMin, Limits.OrdinaryMemoryBytesMax));

    /// <summary>Takes the allowance for an attempt on the thread pool, and returns the environment with its limits.</summary>
    public ReadEnvironment Allow(in ReadEnvironment environment, bool isLarge)
    {
        var input = InputBytes;
        var bytesMax = isLarge ? AllowanceBytesMax : Limits.OrdinaryMemoryBytesMax;
        var reserved = context.Reservation.Extend(input + (2 * bytesMax)) - input;
        _allowedBytes = Math.Clamp(Math.Max(reserved / 2, Math.Min(reserved, RaisedBytes)), AllowanceBytesMin, bytesMax);
        var limits = Settings.LargeReadLimits with { MemoryBytes = Math.Min(Settings.LargeReadLimits.MemoryBytes, _allowedBytes) };
        return Limit(environment, _allowedBytes) with { LargeLimits = isLarge ? limits : null };
    }

    /// <summary>Takes the allowance for a read of the change stream, which includes its reply.</summary>
    public long AllowForChanges() => Math.Max(AllowanceBytesMin, context.Reservation.Extend(InputBytes + ChangesBytes) - InputBytes);

    /// <summary>Makes the next attempt wait for a higher allowance than one that was too small.</summary>
    public void RaiseBeyond(long exceededBytes) => _exceededBytes = exceededBytes;

    public void EndCommand()
    {
        _exceededBytes = 0;
        _valueBytes = 0;
        NeededBytes = 0;
    }

    private ReadEnvironment Limit(in ReadEnvironment environment, long bytes) =>
        environment with { ReplyBytesMax = (int)Math.Min(Settings.ReplyBytesMax, bytes + FramingBytes), MemoryBytesMax = bytes };
}
