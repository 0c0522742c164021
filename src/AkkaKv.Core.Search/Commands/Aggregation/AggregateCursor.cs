using AkkaKv.Core.Modules;

namespace AkkaKv.Core.Search.Commands;

/// <summary>The options of WITHCURSOR.</summary>
/// <param name="Count">The most rows of a reply.</param>
internal readonly record struct CursorOptions(long Count, long IdleMilliseconds)
{
    /// <summary>Redis's defaults. The time is also the maximum.</summary>
    public static CursorOptions Default => new(1000, 300_000);
}

/// <summary>The whole result of an aggregation that its client reads in parts.</summary>
/// <param name="Prefixes">The prefixes of the index, which a reader needs permission for.</param>
internal sealed record AggregateCursor(AggregateResult Result, CursorOptions Options, IReadOnlyList<byte[]> Prefixes)
{
    /// <summary>Identifies the index for FT.INFO, without keeping its contents alive.</summary>
    public IndexCounters? Index { get; init; }
}

/// <summary>
/// Takes a cursor from a read to its server, which keeps it and writes the reply. A read may be repeated, so it must have no other effect.
/// </summary>
internal sealed class CursorHandover : ICursorSink
{
    /// <summary>The result of the last attempt that succeeded, which has written no reply.</summary>
    public AggregateCursor? Cursor { get; set; }
}
