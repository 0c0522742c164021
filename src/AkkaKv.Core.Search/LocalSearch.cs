using AkkaKv.Core.Modules;

namespace AkkaKv.Core.Search;

/// <summary>What a server gives the search commands that it runs outside the log.</summary>
/// <param name="Graphs">Null to scan all vectors.</param>
internal sealed record LocalSearch(GraphCache? Graphs) : ILocalCache
{
    /// <summary>Returns the time in milliseconds since any fixed instant.</summary>
    public Func<double> Clock { get; init; } = static () => 0;

    public Func<IndexCounters, CursorCounts> CountCursors { get; init; } = static _ => default;
}

/// <summary>The open cursors of a server, and their limit.</summary>
internal readonly record struct CursorCounts(int OfIndex, int Total, int Max);
