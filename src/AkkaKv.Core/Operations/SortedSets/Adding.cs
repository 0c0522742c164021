using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.SortedSets;

/// <summary>
/// Gives scores to the members of one command: to all at once, which costs a fraction, unless one is named twice; then what becomes of it
/// depends on what its first score was.
/// </summary>
internal ref struct Adding
{
    private static readonly KeyHash Hash = new(default);

    private readonly RankingEdit? _edit;
    private readonly TreeWriter? _writer;
    private SortedSetValue _set;

    /// <param name="members">The first of them, and what stands behind it.</param>
    /// <param name="step">From one member to the next.</param>
    public Adding(SortedSetValue set, RequestArguments members, int step, TreeWriter? writer = null)
    {
        _set = set;
        _writer = writer;
        if (members.Count > step && AreDistinct(members, step)) _edit = new RankingEdit(set.Ranking, (members.Count + step - 1) / step);
    }

    /// <summary>How many members are new, or have another score now.</summary>
    public long Changes { get; private set; }

    /// <summary>How many are new.</summary>
    public long Added { get; private set; }

    /// <summary>Does what the options let it; see <see cref="AddOptions.TryDecide"/>.</summary>
    public bool TryPut(ref Execution x, in AddOptions options, ReadOnlySpan<byte> member, ref double score, out bool isPut)
    {
        var place = _set.Ranking.PlaceOf(member);
        if (!options.TryDecide(ref x, place, ref score, out isPut, out var isChange)) return false;
        if (!isChange) return true;
        Changes++;
        if (!place.IsFound) Added++;
        if (_edit is null) _set = _set.Put(ref place, member, score, _writer);
        else _edit.Put(member, SortedSetValue.NumberOf(score));
        return true;
    }

    /// <summary>The set with all of them.</summary>
    public readonly SortedSetValue Complete() => _edit is null ? _set : new SortedSetValue(_edit.Complete());

    public readonly void Dispose() => _edit?.Dispose();

    private static bool AreDistinct(RequestArguments members, int step)
    {
        var hashes = new ulong[(members.Count + step - 1) / step];
        for (var i = 0; i < hashes.Length; i++) hashes[i] = Hash.Compute(members[i * step]);
        Array.Sort(hashes);
        for (var i = 1; i < hashes.Length; i++)
        {
            if (hashes[i] == hashes[i - 1]) return false;
        }

        return true;
    }
}
