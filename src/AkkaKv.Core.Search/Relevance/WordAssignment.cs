using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search;

/// <summary>
/// Gives each part of an unordered clause a word of its own, such that the earliest of these words is as late as possible. A word may match
/// several parts, as in <c>very very</c> or <c>lam* lamp</c>, so a new word can move earlier ones to other parts. This is the search for an
/// augmenting path in a bipartite matching.
/// </summary>
/// <param name="positions">Receives the position of each part's word. It must be negative for a part that has none.</param>
internal sealed class WordAssignment(long[] positions, WorkBudget budget, Features features)
{
    private const int Unreached = -2;
    private const int NewWord = -1;

    /// <summary>For each part, all parts that its word matches.</summary>
    private readonly List<int>?[] _matches = new List<int>?[positions.Length];

    /// <summary>For each part that the search has reached, the part whose word it could take over.</summary>
    private readonly int[] _sources = [.. positions.Select(static _ => Unreached)];
    private readonly List<int> _reached = [];

    /// <summary>The most parts that any word has matched.</summary>
    private int _partsMax;

    /// <summary>Adds a word after all others, in place of the earliest one that it can make unnecessary.</summary>
    /// <param name="parts">The parts that the word matches; at least one.</param>
    public void Add(long position, List<int> parts)
    {
        var part = FindEarliest(parts);
        var matches = _matches[part] ?? [];
        for (; _sources[part] is var source and not NewWord; part = source)
            (positions[part], _matches[part]) = (positions[source], _matches[source]);

        var capacity = matches.Capacity;
        matches.Clear();
        matches.AddRange(parts);
        budget.Allocate(sizeof(int) * (features.HasCorrectedQueries ? RaiseBound(parts.Count) : matches.Capacity - capacity));
        (positions[part], _matches[part]) = (position, matches);
        foreach (var reached in _reached) _sources[reached] = Unreached;
        _reached.Clear();
    }

    /// <summary>
    /// Returns the growth of a bound on the capacity of all <see cref="_matches"/>. Their real capacity depends on the order of the
    /// documents, which differs between servers.
    /// </summary>
    private long RaiseBound(int parts)
    {
        var added = Math.Max(0, parts - _partsMax);
        _partsMax += added;
        return 2L * added * positions.Length;
    }

    private int FindEarliest(List<int> parts)
    {
        Reach(parts, NewWord);
        var earliest = parts[0];
        for (var i = 0; i < _reached.Count && positions[earliest] >= 0; i++)
        {
            var part = _reached[i];
            if (positions[part] < positions[earliest]) earliest = part;
            if (positions[part] >= 0 && _reached.Count < positions.Length && budget.Compare(8L * _matches[part]!.Count))
                Reach(_matches[part]!, part);
        }

        return earliest;
    }

    private void Reach(List<int> parts, int source)
    {
        foreach (var part in parts)
        {
            if (_sources[part] != Unreached) continue;
            _sources[part] = source;
            _reached.Add(part);
        }
    }
}
