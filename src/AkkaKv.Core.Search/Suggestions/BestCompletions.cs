using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search.Suggestions;

/// <summary>An element of a <see cref="SuggestionsValue"/> with its score for one prefix.</summary>
internal readonly record struct Completion(float Score, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);

/// <summary>
/// Keeps the completions with the highest scores, in a binary heap with the worst at its root. The steps of the heap decide the order of
/// equal scores, as they do in Redis. That order is part of the reply, so the runtime's priority queue cannot be used.
/// </summary>
internal sealed class BestCompletions(long countMax, WorkBudget budget)
{
    /// <summary>The memory of one completion, in a list that doubles and then in the result.</summary>
    private const int CompletionBytes = 120;

    /// <summary>The work of moving a completion by one level, in elements.</summary>
    private const int SwapCost = 4;

    private readonly List<Completion> _heap = [];

    public bool Accepts(float score) => _heap.Count < countMax || score > _heap[0].Score;

    /// <summary>Adds a completion whose score it <see cref="Accepts"/>.</summary>
    public void Add(Completion completion)
    {
        if (_heap.Count == countMax) RemoveWorst();
        else if (!budget.Allocate(CompletionBytes)) return;

        var at = _heap.Count;
        _heap.Add(completion);
        while (at > 0)
        {
            var parent = (at - 1) / 2;
            if (_heap[parent].Score < completion.Score) break;
            Swap(at, parent);
            at = parent;
        }
    }

    /// <summary>Removes all completions, and returns them with the best first; none if the budget is exhausted.</summary>
    public Completion[] TakeAll()
    {
        var sorted = new Completion[_heap.Count];
        for (var i = sorted.Length - 1; i >= 0 && !budget.IsExhausted; i--) sorted[i] = RemoveWorst();
        return budget.IsExhausted ? [] : sorted;
    }

    private Completion RemoveWorst()
    {
        var worst = _heap[0];
        _heap[0] = _heap[^1];
        _heap.RemoveAt(_heap.Count - 1);

        var at = 0;
        for (var child = 1; child < _heap.Count; child = (2 * at) + 1)
        {
            if (child + 1 < _heap.Count && _heap[child + 1].Score < _heap[child].Score) child++;
            if (_heap[at].Score <= _heap[child].Score) break;
            Swap(at, child);
            at = child;
        }

        return worst;
    }

    private void Swap(int first, int second)
    {
        budget.Visit(SwapCost);
        (_heap[first], _heap[second]) = (_heap[second], _heap[first]);
    }
}
