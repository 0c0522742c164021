using System.Buffers;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>
/// What PUBLISH and SPUBLISH return in a script, for those of its arguments that name a channel with subscribers. Each channel is encoded
/// as three varints: the index of the argument, the count for PUBLISH and the count for SPUBLISH. Indexes rise.
/// </summary>
internal sealed class SubscriberCounts
{
    private readonly Dictionary<string, (int Plain, int Sharded)> _channels = new(StringComparer.Ordinal);

    /// <param name="encoded">Counts that have passed <see cref="IsValid"/>.</param>
    /// <param name="script">The arguments of the script command.</param>
    internal SubscriberCounts(ReadOnlySpan<byte> encoded, RequestArguments script)
    {
        while (TryRead(ref encoded, out var index, out var counts)) _channels[BoundedText.KeyOf(script[index])] = counts;
    }

    /// <summary>The number of channels.</summary>
    internal int Count => _channels.Count;

    /// <summary>Appends the counts of the channel that an argument names.</summary>
    public static void Write(IBufferWriter<byte> output, int argument, int plain, int sharded)
    {
        foreach (var number in (ReadOnlySpan<int>)[argument, plain, sharded])
            output.Advance(Varint.Write(output.GetSpan(Varint.BytesMax), (ulong)number));
    }

    internal static bool IsValid(ReadOnlySpan<byte> encoded, RequestArguments script)
    {
        for (var previous = 0; !encoded.IsEmpty;)
        {
            if (!TryRead(ref encoded, out var index, out _) || index <= previous || index >= script.Count) return false;
            previous = index;
        }

        return true;
    }

    /// <summary>Returns 0 for a channel that was not recorded.</summary>
    internal int Of(ReadOnlySpan<byte> channel, bool isSharded)
    {
        var (plain, sharded) = _channels.GetValueOrDefault(BoundedText.KeyOf(channel));
        return isSharded ? sharded : plain;
    }

    private static bool TryRead(ref ReadOnlySpan<byte> encoded, out int index, out (int Plain, int Sharded) counts)
    {
        counts = default;
        return TryRead(ref encoded, out index) && TryRead(ref encoded, out counts.Plain) && TryRead(ref encoded, out counts.Sharded);
    }

    private static bool TryRead(ref ReadOnlySpan<byte> encoded, out int number)
    {
        var isRead = Varint.TryRead(ref encoded, out var value) && value <= int.MaxValue;
        number = isRead ? (int)value : 0;
        return isRead;
    }
}
